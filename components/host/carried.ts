/**
 * A release also says who leads, who votes, and which secrets the daemon has. The agent carries these from one release into
 * another (payload/agent/release/leadership.py), so they are no part of its settings. This tells the two apart. Pure.
 * Example: with a new token, the wanted release has another digest, but the same settings. That is no deploy.
 * Rules: components/fleet/deploys/README.md#held-releases
 */

import { isDeepStrictEqual } from "node:util";
import { NO_KEY_FOR_LOOP, PROVIDER_KEYS } from "../ringrift/providers";
import { shortDigest } from "./digest";
import { differs, type Drift } from "./drift";
import { type Facts } from "./facts";
import { STAND_INS, VENV_PYTHON } from "./names";
import { type Launch, type Release, type ReleasedService } from "./spec";

const FLAG = "RINGRIFT_IS_COORDINATOR";
const LEADER = "P2P_FLEET_LEADER";
const VOTERS = "RINGRIFT_P2P_VOTERS";
const SEEDS = "RINGRIFT_P2P_BOOTSTRAP_SEEDS";
const QUORUMS = ["RINGRIFT_P2P_VOTER_MIN_QUORUM", "RINGRIFT_VOTER_MIN_QUORUM"];
const CARRIED = [FLAG, LEADER, VOTERS, SEEDS, ...QUORUMS, "RINGRIFT_CLUSTER_AUTH_TOKEN_FILE"];

/** Has one digest, and for a leader a second one, of the services that only it runs. */
export type Settings = readonly string[];

/** Identifies all of a release but its commit and what is carried, like payload/agent/release/settings.py. */
export function settingsOf({ launch, services = [], ...release }: Release): Settings {
  const argv = launch.argv.slice(Math.max(0, launch.argv.lastIndexOf(VENV_PYTHON)));
  const isOwn = (word: string, index: number): boolean =>
    !["--peers", "--require-auth", "--ignore-supervisor"].includes(word) &&
    !["--peers", "--relay-peers"].includes(argv[index - 1] ?? "");
  const own = [
    argv.filter(isOwn),
    ownVariables(launch.environment),
    launch.workingDirectory,
    [release.manager, release.user, release.startScript, release.service],
    services.filter(({ program }) => !program.leader).map(outline),
  ];
  const ofLeader = services.filter(({ program }) => program.leader).map(outline);
  return (launch.environment[FLAG] === "true" ? [own, ofLeader] : [own]).map(shortDigest);
}

/** The leader's services count only if both releases lead. Unknown settings equal no others. */
export function areSameSettings(one: Settings | null | undefined, other: typeof one): boolean {
  if (!one?.length || !other?.length) return false;
  return one.every((digest, index) => digest === (other[index] ?? digest));
}

function ownVariables(environment: Launch["environment"]): Record<string, string> {
  const isWithheldKey = (name: string, value: string): boolean =>
    PROVIDER_KEYS.some((key) => key === name) && ["", NO_KEY_FOR_LOOP].includes(value);
  return Object.fromEntries(
    Object.entries(environment)
      .filter(([name]) => !CARRIED.includes(name) && name !== "RINGRIFT_BUILD_VERSION")
      .filter(([name, value]) => !isWithheldKey(name, value))
      .map(([name, value]) => [name, value.replaceAll(`${STAND_INS}:`, "")]),
  );
}

const outline = ({ service, program }: ReleasedService): unknown[] => [
  service,
  { ...program, environment: ownVariables(program.environment) },
];

/** Returns the values that are carried, so that a change of them can be recognized. */
export const carriedValues = ({ launch, secrets }: Release): unknown[] => [
  CARRIED.map((name) => launch.environment[name] ?? null),
  secrets,
];

/** Returns what the agent would change by carrying this release into the one in use. Each change restarts the daemon. */
export function compareCarried({ launch, secrets }: Release, facts: Facts): Drift[] {
  const [want, is] = [launch.environment, facts.installed?.daemon.environment ?? {}];
  const compare = (part: string, name: string): Drift[] =>
    want[name] === undefined || want[name] === is[name]
      ? []
      : [differs({ kind: "carried", name: part }, name, want[name], is[name] ?? "unset")];
  // Addresses for a forwarder are of no use to a daemon without one, and the reverse.
  const sharesNetwork = want["RINGRIFT_P2P_ADVERTISE_HOST"] === is["RINGRIFT_P2P_ADVERTISE_HOST"];
  const hasSecrets = isDeepStrictEqual(Object.keys(secrets).sort(), facts.release.secretFiles);
  return [
    ...[FLAG, LEADER].flatMap((name) => compare("leader", name)),
    ...[VOTERS, ...(sharesNetwork ? [SEEDS] : [])].flatMap((name) => compare("voters", name)),
    ...(hasSecrets
      ? []
      : [differs({ kind: "carried", name: "secrets" }, "daemon's secrets", "current", "older")]),
  ];
}
