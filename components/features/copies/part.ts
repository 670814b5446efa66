/**
 * Decides which rules of `p2p:copies` a host gets, and declares its files: the copier, and on a receiver its rules and
 * its service. Pure.
 * Example: for a rule from the leader to the workers, gpu-1 gets the rule and pulls the files. The leader gets only the
 * program, with which it sends them.
 * Rules: components/features/copies/README.md
 */

import { acceptsJobs } from "../../../hosts/plan/training";
import { type DeployHostPlan } from "../../../hosts/plan/types";
import { matchesLimit, uselessPatterns } from "../../fleet/common/limit";
import { type CopyRule, type CopyRules } from "../../fleet/settings/features/copies";
import { EMPTY_PART, plain, staged } from "../../host/hostPart";
import { BASE, VENV_PYTHON } from "../../host/names";
import { onePythonFile } from "../../host/onePythonFile";
import { type HostPart } from "../../host/spec";
import { type StandbyRules } from "./standbyRules";

/** The copier is installed beside the forwarder, which starts it and shares its list of nodes. */
export const COPIER = `${BASE}/paths/copier.py`;
export const RULES = `${BASE}/paths/copies.json`;
/** payload/agent/copies/copy_status.py compares the file with this exact text. */
const NO_RULES = '{"rules": []}\n';
const GROUPS = ["leader", "workers", "trainers"];

type Receiver = Pick<DeployHostPlan, "name" | "coordinator" | "trains" | "jobSwitches"> &
  Partial<Pick<DeployHostPlan, "environment">>;

export const copierProgram = onePythonFile("The copier", "copies.copier");

function receives(host: Receiver, { from, to }: CopyRule): boolean {
  if (from === "workers" || host.coordinator) return from === "workers" && host.coordinator;
  return to.some((word) =>
    word === "trainers" ? host.trains : word === "workers" || matchesLimit(host.name, [word]),
  );
}

/** The daemon asks nvidia-smi and not the inventory, so the copier of a host without `gpu` has to ask too. */
function receivesWithGpu(host: Receiver, { to }: CopyRule): boolean {
  const { coordinator, jobSwitches, environment } = host;
  if (coordinator || environment === undefined || !to.includes("trainers")) return false;
  return acceptsJobs("training", jobSwitches?.training, coordinator, environment);
}

/** Renders a rule in the form that payload/copies/copy_rules.py parses. */
function renderRule(host: Receiver, name: string, rule: CopyRule) {
  const { files, exclude, into, interval, maxDatabase, quota } = rule;
  return {
    name,
    files,
    exclude,
    interval,
    maxDatabase,
    ...(into === null ? {} : { into, quota }),
    ...(receives(host, rule) ? {} : { needsGpu: true }),
  };
}

/**
 * Renders a host's copies.json, or null if it receives nothing. A leader needs the standby's rules for a move. A move may
 * be held, so both of its hosts also keep the rules of their earlier role.
 */
export function renderRules(
  host: Receiver,
  rules: CopyRules,
  standby?: StandbyRules,
): string | null {
  const former = standby?.former ?? [];
  const hasMoved = host.coordinator ? former.length > 0 : former.includes(host.name);
  const earlier = { ...host, coordinator: !host.coordinator };
  const applies = (role: Receiver, rule: CopyRule): boolean =>
    receives(role, rule) || receivesWithGpu(role, rule);
  const own = Object.entries(rules)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, rule]) => {
      if (applies(host, rule)) return [renderRule(host, name, rule)];
      if (!hasMoved || !applies(earlier, rule)) return [];
      return [{ ...renderRule(earlier, name, rule), untilMoved: true }];
    });
  const needsStandbyRules =
    standby !== undefined && (host.coordinator || hasMoved || host.name === standby.host);
  if (own.length === 0 && !needsStandbyRules) return null;
  return `${JSON.stringify({ rules: own, ...(needsStandbyRules ? { standby } : {}) }, null, 2)}\n`;
}

/**
 * Every host has the program, because any may be a source. The service reloads its rules by itself.
 * @param wasStandby a former chosen standby needs the service even without rules, to clear its copy
 */
export function copiesPart(
  host: DeployHostPlan,
  rules: CopyRules,
  standby?: StandbyRules,
  wasStandby = false,
): HostPart {
  const text = renderRules(host, rules, standby);
  const copier = staged(COPIER, copierProgram());
  // A run removes no file, so a former receiver gets an empty one.
  const files = [copier, plain(RULES, text ?? NO_RULES, "root")];
  if (text === null && !wasStandby) return { ...EMPTY_PART, files };
  return {
    ...EMPTY_PART,
    files,
    services: [
      {
        name: "copier",
        argv: [VENV_PYTHON, "-IB", COPIER, "run"],
        environment: { PYTHONUNBUFFERED: "1" },
        user: host.connection.user,
        tools: [],
        files: [COPIER],
        secrets: {},
        ready: null,
        readySeconds: 10,
        cutsOff: false,
      },
    ],
  };
}

/** Warns of each host pattern that selects no worker, probably because of a typing error. */
export function uselessReceivers(rules: CopyRules, hosts: readonly Receiver[]): string[] {
  const workers = hosts.filter(({ coordinator }) => !coordinator).map(({ name }) => name);
  return Object.entries(rules).flatMap(([name, { to }]) =>
    uselessPatterns(
      to.filter((word) => !GROUPS.includes(word)),
      workers,
    ).map((pattern) => `p2p:copies.${name}.to: ${pattern} matches no worker`),
  );
}
