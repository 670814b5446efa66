/** Gives the verdict of `fleet restart` and `fleet rollback`, and the steps for the hosts on which they are not done. Pure. */

import { counted } from "../../components/fleet/common/amounts";
import { commandLine, type CommandScope } from "../../components/fleet/next/commandLine";
import { type NextStep, type Urgency } from "../../components/fleet/next/nextStep";
import { groupBy } from "../../components/shared/groupBy";
import { hostList } from "../../components/shared/hostList";
import { type HostResult } from "./results";

const SHOWN_HOSTS = 6;

export interface Operation {
  readonly scope: Pick<CommandScope, "stack" | "file">;
  readonly leader: string | null;
  /** The hosts that an operator has drained. No step ends their drain. */
  readonly drained: readonly string[];
  /** Says what is left to do on a host, such as `restart`. */
  readonly verb: string;
  /** Returns the command that does it, with these flags. */
  readonly again: (hosts: readonly string[], ...flags: string[]) => string;
}

export const isFinished = ({ outcome }: HostResult): boolean =>
  outcome === "done" || outcome === "unchanged";

/** Lists hosts, and says which of them is the leader. */
export function nameHosts(names: readonly string[], leader: string | null | undefined): string {
  const others = names.filter((name) => name !== leader).sort();
  if (others.length === names.length) return hostList(others, SHOWN_HOSTS);
  if (others.length === 0) return `the leader ${leader}`;
  return `${leader} (the leader), ${hostList(others, SHOWN_HOSTS)}`;
}

/** Returns the end of a verdict, such as `3 of 5 hosts, but not on the leader h1`. */
export function whereFinished(results: readonly HostResult[], leader: string | null): string {
  const [all, count] = [results.length, results.filter(isFinished).length];
  const open = results.flatMap((one) => (isFinished(one) || one.isArmed ? [] : one.host));
  if (count === 0) return "no host";
  if (count === all)
    return all === 1 ? nameHosts([results[0]?.host ?? ""], leader) : `all ${all} hosts`;
  const rest = open.length > 0 ? `, but not on ${nameHosts(open, leader)}` : "";
  return `${count} of ${counted(all, "host")}${rest}`;
}

/** @param results of the hosts that neither are done, nor change by themselves */
export function hostSteps(results: readonly HostResult[], operation: Operation): NextStep[] {
  // A failure comes before the hosts that it has held.
  const isHeld = ({ outcome }: HostResult): number => Number(outcome === "held");
  return groupBy(
    [...results].sort((a, b) => isHeld(a) - isHeld(b) || (a.host < b.host ? -1 : 1)),
    ({ outcome, cause }) => cause ?? outcome,
    ([first], alike) => {
      const names = alike.map(({ host }) => host);
      return stepsFor(first, names, operation);
    },
  ).flat();
}

function stepsFor(
  { outcome, cause }: HostResult,
  names: readonly string[],
  operation: Operation,
): NextStep[] {
  const { scope, leader, verb } = operation;
  const [hosts, again] = [nameHosts(names, leader), operation.again(names)];
  const first = names.find((name) => name === leader) ?? names[0] ?? "";
  const rank = (urgency: Urgency): Urgency => (first === leader ? "leader" : urgency);
  const step = (effect: NextStep["effect"], advice: string, command?: string): NextStep => ({
    advice,
    command,
    effect,
    urgency: rank("host"),
  });
  const why = commandLine(scope, "why", first);
  const up = commandLine({ ...scope, limit: names }, "up");
  switch (cause) {
    case "not-installed":
      return [step("changes", `To install ${hosts}`, up)];
    case "old-daemon":
      return [
        step("manual", `To replace the old daemon on ${hosts}, set p2p:takeover, and run`, up),
      ];
    case "too-new":
      return [step("manual", `Install the newer p2p-fleet, and then ${verb} ${hosts}`, again)];
    case "no-way-back": {
      const deploy = commandLine({ ...scope, limit: names }, "deploy", "COMMIT");
      return [step("manual", `Choose the commit that ${hosts} should run, and ship it`, deploy)];
    }
    case "switched":
      return [step("changes", `To ${verb} ${hosts}, which has switched meanwhile`, again)];
    case "stopped":
      // Even for the leader, this has to follow the step about the failure.
      return [
        {
          ...step("manual", `Once that failure is mended, ${verb} ${hosts}`, again),
          urgency: "host",
        },
      ];
    case "vote-needed": {
      const advice = `The quorum cannot spare ${hosts}. To see whether another voter is down`;
      const anyway = {
        advice: `to ${verb} anyway, with no quorum meanwhile`,
        command: `P2P_ALLOW_QUORUM_LOSS=true ${again}`,
      };
      return [{ ...step("looks", advice, commandLine(scope, "status")), or: [anyway] }];
    }
    case undefined:
  }
  if (outcome === "deferred") return [{ ...afterJobs(names, operation), urgency: rank("host") }];
  if (outcome === "failed") return [step("looks", `To see why ${first} has failed`, why)];
  if (outcome === "untrusted") {
    const advice = `Compare the SSH fingerprint of ${hosts}, and record the key`;
    return [step("manual", advice, commandLine(scope, "trust", ...names))];
  }
  if (outcome !== "unreachable") return [step("changes", `To try again on ${hosts}`, again)];
  const later = step(
    "manual",
    `No answer comes from ${hosts}. Check or reboot the machine, and then try again`,
    again,
  );
  const look = { advice: "to see what the other hosts know of it", command: why };
  return [{ ...later, urgency: rank("absent"), or: [look] }];
}

/** With a full queue, a host that is not drained begins its next job at once. */
function afterJobs(names: readonly string[], operation: Operation): Omit<NextStep, "urgency"> {
  const { scope, leader, drained, verb, again } = operation;
  const working = names.filter((name) => !drained.includes(name));
  const commands = [
    commandLine(scope, "drain", ...names),
    again(names),
    ...(working.length > 0 ? [commandLine(scope, "drain", ...working, "--end")] : []),
  ];
  return {
    advice: `To ${verb} ${nameHosts(names, leader)} once the running jobs have ended`,
    command: commands.join(" && "),
    effect: "changes",
    or: [{ advice: "to end those jobs, which are then lost", command: again(names, "--end-jobs") }],
  };
}
