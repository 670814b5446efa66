/** Holds the entries that would get a revoked certificate, and reports them. Pure. */

import { hostList } from "../../shared/hostList";
import { condition } from "../conditions/catalogue";
import { hold } from "../conditions/hold";
import { type Notice, notice } from "../conditions/notice";
import { type Outcome } from "../conditions/outcome";
import { ALL_HOSTS, fixThenUp } from "../conditions/step";
import { holdTask } from "../run/holdTask";
import { type RunStart } from "../run/hooks";
import { type Task } from "../run/task";
import { type RevokedEntry } from "../state/certificates";

const CERTIFICATE_REVOKED = condition({
  code: "certificate-revoked",
  light: "policy",
  scope: "host",
  prevails: true,
  text: "The host's entry would get a certificate that has been revoked.",
  remedy: "pull the latest inventory, or raise its p2p_key_generation if you trust the machine",
  step: ({ names }) =>
    fixThenUp(
      `Pull the latest inventory, because this one has revoked certificates for ${names}. If it is the latest, and you trust the machine, raise p2p_key_generation in the entry to the number above`,
      // The voters have to admit the new certificate.
      ALL_HOSTS,
    ),
});

const SHOWN_HOSTS = 8;

const holdOf = ({ validFrom, kept }: RevokedEntry) =>
  hold(
    CERTIFICATE_REVOKED,
    `the certificate for this entry is revoked${kept ? ", and the host keeps its newer one" : ""}; the entry needs p2p_key_generation: ${validFrom}`,
  );

/** Holds a member, because the outdated entry may lead to the machine that had the revoked certificate. */
export function holdIfRevoked(task: Task, { revoked }: RunStart): Task {
  const entry = revoked?.get(task.name);
  return entry ? holdTask(task, holdOf(entry)) : task;
}

/** Shows the hold also for a host that has no task. */
export function heldIfRevoked(outcome: Outcome, { revoked }: RunStart): Outcome {
  const entry = revoked?.get(outcome.host);
  if (!entry || outcome.kind === "held") return outcome;
  const { code, why } = holdOf(entry);
  return { ...outcome, kind: "held", code, detail: why };
}

/** Makes the run yellow, because `p2p:policy` does not count hosts that have left. Their outcomes have the step. */
export function revokedNotices({ revoked, shardPlan }: RunStart): Notice[] {
  const names = [...(revoked?.keys() ?? [])].filter((name) => shardPlan.hosts.has(name));
  const reason = `the inventory asks for revoked certificates: ${hostList(names, SHOWN_HOSTS)}`;
  return names.length === 0 ? [] : [{ ...notice(CERTIFICATE_REVOKED, reason), step: null }];
}
