/**
 * Takes the providers' commands and keys from a host's daemon and services. Pure.
 * payload/agent/release/provider_access.py knows what this adds to a release.
 */

import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { sha256 } from "../../../host/digest";
import { EMPTY_PART } from "../../../host/hostPart";
import { type Machine } from "../../../host/machine";
import { SECRET_ENV, STAND_INS } from "../../../host/names";
import { isLoop } from "../../../host/notes/loop";
import { readSource } from "../../../host/sources";
import { type HostPart, type TeamService } from "../../../host/spec";
import {
  NO_KEY_FOR_DAEMON,
  NO_KEY_FOR_LOOP,
  PROVIDER_COMMANDS,
  PROVIDER_KEYS,
} from "../../../ringrift/providers";

type Variables = Readonly<Record<string, string>>;

/**
 * A command prefix that puts the stand-ins first in PATH. A variable of the service could only replace PATH, which also
 * has the folders of a container's image.
 */
const WITH_STAND_INS = ["/bin/sh", "-c", 'PATH="$0:$PATH" exec "$@"', STAND_INS];

/** Returns the script that stands in for each provider's command. */
export function standInProgram(): string {
  const keys = Object.entries(PROVIDER_COMMANDS).flatMap(([name, key]) =>
    key === null ? [] : [`${name}) key=$${key} ;;`],
  );
  return readSource("components/features/credentials/providerAccess/standIn.sh")
    .replace("# {{keys}}", () => keys.join("\n"))
    .replace("{{withheld}}", NO_KEY_FOR_LOOP);
}

/**
 * Returns whether this host's daemon, and every service there, loses the providers' commands and keys. A follower rents
 * too, once it has filled its own queue, but only with a key from its `.env.local`.
 */
export function isWithheld(host: DeployHostPlan, machine: Machine | undefined): boolean {
  return host.coordinator || machine?.hasRentingKey === true;
}

export interface Withholding {
  /** `isWithheld` of the host. */
  readonly fromDaemon: boolean;
  /** True if the host led before the last move; it uses the stand-ins until its release has changed. */
  readonly hasLed: boolean;
  /** `standInProgram()`, which has to be staged. */
  readonly program: string;
}

/** @param parts what all features add to the host */
export function withoutProviders(
  parts: readonly HostPart[],
  host: DeployHostPlan,
  { fromDaemon, hasLed, program }: Withholding,
): readonly HostPart[] {
  const hasLoop = servicesIn(parts).some((service) => isLoop(service.program.argv));
  if (!fromDaemon && !hasLed && !hasLoop) return parts;
  const secrets = secretVariables(parts);
  const withheld = PROVIDER_KEYS.filter((key) => !secrets[key] && !host.environment[key]);
  // The launcher puts a secret over the release's value, and the agent would then take the daemon for an outdated one.
  const emptied = withheld.filter((key) => !(key in secrets));
  const own: HostPart = {
    ...EMPTY_PART,
    files: Object.keys(PROVIDER_COMMANDS).map((name) => ({
      path: `${STAND_INS}/${name}`,
      staged: true,
      digest: sha256(program),
      mode: "0755",
      owner: "root",
    })),
    ...(fromDaemon ? { path: [STAND_INS], environment: allAs(emptied, NO_KEY_FOR_DAEMON) } : {}),
  };
  const guard = (service: TeamService) => guardService(service, withheld, fromDaemon);
  const others = parts.map((part) =>
    part.teamServices ? { ...part, teamServices: part.teamServices.map(guard) } : part,
  );
  return [own, ...others];
}

/**
 * Takes the providers' commands and keys from a service. Where the daemon loses them, every service does, because any
 * script may start the loop.
 */
function guardService(
  service: TeamService,
  withheld: readonly string[],
  fromDaemon: boolean,
): TeamService {
  const { program } = service;
  // Such a loop is the same whoever leads, so that a move changes nothing but the leadership.
  const hasOwnPath = isLoop(program.argv) && program.leader === undefined;
  if (!fromDaemon && !hasOwnPath) return service;
  const given = program.environment;
  const keys = PROVIDER_KEYS.filter((key) =>
    key in given ? given[key] === "" : withheld.includes(key),
  );
  const environment = { ...given, ...allAs(keys, NO_KEY_FOR_LOOP) };
  const argv = hasOwnPath ? [...WITH_STAND_INS, ...program.argv] : program.argv;
  return { ...service, program: { ...program, argv, environment } };
}

function servicesIn(parts: readonly HostPart[]): TeamService[] {
  return parts.flatMap((part) => part.teamServices ?? []);
}

/** Returns the host's variables of `p2p:secretEnv`. */
function secretVariables(parts: readonly HostPart[]): Variables {
  const files = parts.flatMap((part) => part.secrets);
  const own = files.filter(({ path }) => path.startsWith(SECRET_ENV));
  return Object.fromEntries(
    own.flatMap(({ content }) => Object.entries(JSON.parse(content) as Variables)),
  );
}

function allAs(keys: readonly string[], value: string): Variables {
  return Object.fromEntries(keys.map((key) => [key, value]));
}

/**
 * Returns whether a loop on this host is told to destroy idle Vast.ai machines, and cannot.
 * @param parts the result of `withoutProviders`
 */
export function missesVastai(parts: readonly HostPart[], host: DeployHostPlan): boolean {
  const inherited = { ...host.environment, ...secretVariables(parts) };
  return servicesIn(parts).some(({ program }) => {
    const variables = { ...inherited, ...program.environment };
    return (
      variables["VAST_IDLE_ENABLED"]?.toLowerCase() === "true" &&
      variables["VAST_API_KEY"] === NO_KEY_FOR_LOOP
    );
  });
}
