/** Gives the verdict of `fleet restart` and `fleet rollback`, and the steps for the hosts on which they are not done. Pure. */

import { counted } from "../../../components/fleet/common/amounts";
import { factsIn } from "../../../components/fleet/conditions/commandDecision";
import { hostStep } from "../../../components/fleet/conditions/hostStep";
import {
  look,
  change,
  byHand,
  type StepSubject,
  type Successor,
} from "../../../components/fleet/conditions/step";
import { commandLine, type CommandScope } from "../../../components/fleet/next/commandLine";
import { type NextStep } from "../../../components/fleet/next/nextStep";
import { leads } from "../../../components/fleet/voters/leadership";
import { successorOf } from "../../../components/fleet/voters/successor";
import { groupBy } from "../../../components/shared/groupBy";
import { hostList } from "../../../components/shared/hostList";
import { type HostSelection, type Probes } from "./hostSelection";
import { type RestartOptions } from "./options";
import { type HostResult } from "./results";

const SHOWN_HOSTS = 6;

export interface Operation {
  readonly scope: Pick<CommandScope, "stack" | "file">;
  readonly leader: string | null;
  readonly successor: Successor | undefined;
  readonly providerOf: (host: string) => string;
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
    results.toSorted((a, b) => isHeld(a) - isHeld(b) || (a.host < b.host ? -1 : 1)),
    ({ host, outcome, cause }) =>
      cause === "unreachable"
        ? `${operation.providerOf(host)} ${host === operation.leader}`
        : (cause ?? outcome),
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
  const urgency = first === leader ? "leader" : outcome === "unreachable" ? "absent" : "host";
  const command: StepSubject["command"] = (...words) => commandLine(scope, ...words);
  const up = commandLine({ ...scope, limit: names }, "up");
  switch (cause) {
    case "not-installed":
      return [change(`To install ${hosts}, with the pinned commit`, up, urgency)];
    case "old-daemon":
      return [
        byHand(`To replace the old daemon on ${hosts}, set p2p:takeover, and run`, up, urgency),
      ];
    case "move-waits": {
      const advice = `To finish the move of the leader, which restarts ${hosts} on the pinned commit`;
      return [change(advice, commandLine(scope, "up"), "leader")];
    }
    case "too-new":
      return [byHand(`Install the newer p2p-fleet, and then ${verb} ${hosts}`, again, urgency)];
    case "no-way-back": {
      const deploy = commandLine({ ...scope, limit: names }, "deploy", "COMMIT");
      return [byHand(`Choose the commit that ${hosts} should run, and ship it`, deploy, urgency)];
    }
    case "switched":
      return [change(`To ${verb} ${hosts}, which has switched meanwhile`, again, urgency)];
    case "after-failure":
      // Even for the leader, this has to follow the step about the failure.
      return [byHand(`Once that failure is mended, ${verb} ${hosts}`, again, "host")];
    case "vote-needed": {
      const advice = `The quorum cannot spare ${hosts}. To see whether another voter is down`;
      const anyway = change(
        `to ${verb} anyway, with no quorum meanwhile`,
        `P2P_ALLOW_QUORUM_LOSS=true ${again}`,
      );
      return [{ ...look(advice, command("status"), urgency), or: [anyway] }];
    }
    case undefined:
      break;
    case "crashed":
    case "degraded":
    case "expired":
    case "host-key-changed":
    case "login-refused":
    case "needs-ssh":
    case "other-fleet":
    case "slow":
    case "stalled":
    case "stopped":
    case "stopped-at-owner":
    case "tailscale-ssh":
    case "unreachable":
    case "untrusted": {
      const subject = {
        ...operation,
        hosts: names,
        names: hosts,
        provider: operation.providerOf(first),
        command,
      };
      // No other screen knows that the command is unfinished there.
      const later: NextStep = {
        ...byHand(`To ${verb} ${hosts}, once the login works again`, again, "absent"),
        isAlwaysShown: true,
      };
      return [
        { ...hostStep(cause, subject), urgency },
        ...(cause === "crashed" || cause === "other-fleet" ? [] : [later]),
      ];
    }
  }
  if (outcome === "failed")
    return [look(`To see why ${first} has failed`, command("why", first), urgency)];
  if (outcome !== "deferred") return [change(`To try again on ${hosts}`, again, urgency)];
  const advice = `To ${verb} ${hosts} once the running jobs have ended`;
  const or = [
    change("to end those jobs, which are then lost", operation.again(names, "--end-jobs")),
  ];
  return [{ ...change(advice, operation.again(names, "--wait-for-jobs"), urgency), or }];
}

/** Returns what the steps after a command have to know of the fleet. Only a voter's word counts for who leads. */
export function operationOn(
  { plan }: HostSelection,
  probes: Probes,
  { stack, file }: RestartOptions,
): Omit<Operation, "verb" | "again"> {
  const facts = factsIn(probes);
  return {
    scope: { stack, file },
    leader: plan.voters.declared.find((name) => leads(name, facts.get(name))) ?? plan.coordinator,
    successor: successorOf(plan.hosts, facts),
    providerOf: (host) => plan.hosts.get(host)?.provider ?? "",
  };
}
