/** Finds the holds that follow from one host's own facts. Pure. */

import { type Facts } from "../../host/facts";
import { isOverTailnet, joinHold, type JoinSpec, leavingHold } from "../../host/join";
import { type ProbeTarget } from "../../host/probe/types";
import { type ActivateSpec, type PrepareSpec } from "../../host/spec";
import { whyNoTool } from "../../host/toolSource";
import { allowsDowngrade, DOWNGRADE_VARIABLE, whyDowngrade } from "../../shared/version";
import { condition } from "./catalogue";
import { hold, type Hold, type Waiting } from "./hold";
import { refusalsOf } from "./refusals";
import { byHand, fixAsReasonSays, fixThenUp } from "./step";
import { STORAGE_FAILS, storageHold } from "./storage";
import { successionHolds } from "./succession";

const NEWER_VERSION = condition({
  code: "newer-version",
  light: "policy",
  scope: "host",
  text: "A newer p2p-fleet has written to the host.",
  remedy: "run fleet upgrade, or go back with --allow-downgrade",
  step: ({ hosts, names }) => ({
    ...byHand(
      `Install the newer version of p2p-fleet that has written to ${names}, which is named above`,
    ),
    or: [
      {
        advice: "take the host back to this version",
        up: { limit: hosts, variables: [DOWNGRADE_VARIABLE] },
      },
    ],
  }),
});

const PROGRAM_UNPINNED = condition({
  code: "program-unpinned",
  light: "policy",
  scope: "host",
  text: "A program has no checksum for the host's processor.",
  remedy: "run fleet pin",
  step: fixAsReasonSays,
});

const NOT_INSTALLABLE = condition({
  code: "not-installable",
  light: "policy",
  scope: "host",
  text: "The host lacks what its first installation needs, such as its venv or free space.",
  remedy: "do what the reason says, and run up again",
  step: fixAsReasonSays,
});

const SSH_OVER_TAILNET = condition({
  code: "ssh-over-tailnet",
  light: "policy",
  scope: "host",
  text: "The change would cut the run's SSH connection over the tailnet.",
  remedy: "give the host another ssh_host for one run",
  step: fixAsReasonSays,
});

export const PORT_TAKEN = condition({
  code: "port-taken",
  light: "policy",
  scope: "restart",
  cause: "blocked",
  prevails: true,
  text: "Another process has the daemon's port.",
  remedy: "stop that process, or set p2p:takeover",
  step: ({ names }) =>
    fixThenUp(
      `Stop the process that has the daemon's port on ${names}, or set p2p:takeover if it is your old daemon`,
    ),
});

export const TAILNET_LOGIN = condition({
  code: "tailnet-login",
  light: "policy",
  scope: "join",
  text: "The host cannot join the tailnet in this run.",
  remedy: "remove the obstacle that the reason names, such as a login to another tailnet",
  step: fixAsReasonSays,
});

interface Goal {
  readonly prepare: PrepareSpec;
  readonly activate: ActivateSpec;
  readonly join?: JoinSpec;
  readonly target: ProbeTarget;
}

const holdIf = (entry: Hold, why: string | undefined): Waiting[] => (why ? [hold(entry, why)] : []);

/** Returns all of them, so that an operator does not meet them one run at a time. */
export function holdsOf(goal: Goal, facts: Facts, takeover: boolean): Waiting[] {
  const { prepare, activate, join } = goal;
  const { connection } = goal.target;
  const tooNew = allowsDowngrade() ? undefined : whyDowngrade("it", facts.writtenBy);
  const blocked = takeover ? [] : portHolds(facts);
  const noJoin =
    join && joinHold(join, facts, { overTailnet: isOverTailnet(connection, facts), takeover });
  // A host that runs a release still gets what `prepare` can do, such as the list of nodes. `prepareFailure` foretells that.
  const refusals = facts.release.good === null ? refusalsOf(prepare, facts) : [];
  return [
    ...holdIf(
      NEWER_VERSION,
      tooNew && `${tooNew}, or take the host back with ${DOWNGRADE_VARIABLE}=true`,
    ),
    ...holdIf(PROGRAM_UNPINNED, whyNoTool(prepare, facts)),
    ...holdIf(SSH_OVER_TAILNET, leavingHold(prepare, connection, facts)),
    ...holdIf(STORAGE_FAILS, storageHold(activate, facts)),
    ...(blocked.length > 0 ? blocked : successionHolds(activate, facts)),
    ...refusals.map((why) => hold(NOT_INSTALLABLE, why)),
    ...holdIf(TAILNET_LOGIN, noJoin && `tailnet: ${noJoin}`),
  ];
}

function portHolds({ port, release, oldDaemon, paths }: Facts): Waiting[] {
  const owner = port.find(({ ours }) => !ours);
  if (!owner) return [];
  const blocked = hold(PORT_TAKEN, `blocked by ${owner.name}`);
  // Another's daemon would notice our inventory, firewall and forwarder. A forwarder that runs already is kept current.
  const isUntouched = release.good === null || (oldDaemon && !paths);
  return isUntouched ? [blocked, { ...blocked, scope: "host", prevails: false }] : [blocked];
}
