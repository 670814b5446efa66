/** Chooses the step for a host that is not deployed, does not answer, or whose daemon is not healthy. Pure. */

import { type NodeState } from "../../components/fleet/report/state";
import { lacksStartFiles } from "../../components/host/notes/start";
import { lockedFacts } from "../../components/host/sudoPassword";
import { type KeyFault } from "../../components/ssh/failure";
import { type Explanation, mayHaveStopped } from "../health/explain";
import { hasOwnDaemon, isNewFleet, lastFailureOn } from "../health/hostNeeds";
import { LIST_APIS } from "../sync/fetchPages";
import { macCommand } from "./codeSteps";
import {
  byHand,
  change,
  codeIn,
  look,
  namesIn,
  onFleet,
  onHost,
  optional,
  type DraftStep,
  restartStep,
  runCommand,
  type StepContext,
} from "./stepContext";

export function undeployedStep({ host, plan, mesh }: Explanation, context: StepContext): DraftStep {
  if (plan.action === "refused")
    return byHand(
      `correct the entry of ${host} in the inventory, and then check it`,
      onFleet(context, "check"),
    );
  if (plan.leaving && mesh.state === "up")
    return change(`uninstall ${host}, which is retired but still runs`, runCommand(context));
  return byHand(
    `to deploy ${host}, change its entry in the inventory, and then see the plan`,
    onFleet(context, "plan"),
  );
}

/** Returns the step for a host that only its peers report on, and that they do not hear. */
export function silentMemberStep({ host, mesh }: Explanation, context: StepContext): DraftStep {
  const status = onFleet(context, "status");
  if (mesh.state === "unknown") {
    const advice = `start the other daemons, because only they can tell whether ${host} runs`;
    return { ...change(advice, runCommand({ ...context, hosts: [] })), urgency: "later" };
  }
  const probe = context.observation.probes.get(host);
  if (hasOwnDaemon(probe))
    return byHand(
      `restore the network between ${host} and the other hosts; then check again`,
      status,
    );
  if (lockedFacts(probe))
    return change(
      `install the voters' commit on ${host}, which starts its daemon; this asks for its sudo password`,
      macCommand(context),
    );
  const start = `ask the owner of ${host} to start its daemon`;
  // The stack's folder has the pinned commit, which a canary may not have tried.
  return (codeIn(context)?.pinState ?? "current") === "current"
    ? byHand(
        `${start}, or to install it from the folder that this writes`,
        onFleet(context, "outputs", "--format", "node", "--host", host),
      )
    : byHand(`${start}, and then check again`, status);
}

export const sudoStep = (context: StepContext): DraftStep =>
  byHand(
    `let the SSH user of ${namesIn(context)} run sudo without a password; to log in`,
    onHost(context, "ssh"),
  );

export function unhealthyStep(
  state: Exclude<NodeState, "HEALTHY">,
  explanation: Explanation,
  context: StepContext,
): DraftStep {
  const { host, login, refusals, lastError } = explanation;
  const [names, run] = [namesIn(context), runCommand(context)];
  const facts = context.observation.facts.get(host);
  switch (state) {
    case "UNTRUSTED": {
      const unpinned = login?.unpinned ?? host;
      return change(
        `compare the SSH fingerprint of ${unpinned} with its provider's, and record the key`,
        onFleet(context, "trust", unpinned),
      );
    }
    case "UNREACHABLE":
      return unreachableStep(explanation, context);
    case "SLOW":
      return byHand(
        `log in to ${host}, and find out what makes its login or its commands slow`,
        onHost(context, "ssh"),
      );
    case "DEGRADED":
      if (facts && lacksStartFiles(facts))
        return change(`restore the files that the daemon on ${names} needs to start`, run);
      return lockedFacts(context.observation.probes.get(host))
        ? sudoStep(context)
        : byHand(
            facts
              ? `log in to ${host}, and remove the cause that is named above`
              : `log in to ${host}, and remove the cause that is named above; if that is the wrong user, correct ssh_user in the inventory instead`,
            onHost(context, "ssh"),
          );
    case "BLOCKED":
      return byHand(
        `stop the program that has the daemon's port on ${names}, or set p2p:takeover if it is an old daemon; then start ours`,
        run,
      );
    case "NOT STARTED":
      if (refusals.length > 0)
        return byHand(
          `remove what keeps ${names} from being installed, as described above, and then install it`,
          run,
        );
      if (lastFailureOn(facts))
        return byHand(
          `remove the cause of the failed run on ${names}, which is named above, and then try again`,
          run,
        );
      return isNewFleet(context.observation.facts)
        ? change("install the fleet", runCommand({ ...context, hosts: [] }))
        : change(
            `${facts?.service && facts.service.state !== "absent" ? "start" : "install"} the daemon on ${names}`,
            run,
          );
    case "CRASHED":
      return lastError?.includes("ModuleNotFoundError")
        ? change(
            `reinstall the daemon's packages on ${names} (a module that your code has added goes into p2p:requirements first)`,
            run,
          )
        : look(`read why the daemon on ${host} keeps exiting`, onHost(context, "logs"));
    case "STARTING":
      return optional(look(`watch the daemon on ${host} start`, onHost(context, "logs", "-f")));
    case "ISOLATED":
      return look(`read why the daemon on ${host} reaches no peer`, onHost(context, "logs"));
    case "NOT ANSWERING":
      return restartStep(context, "because it hangs");
  }
}

function unreachableStep(explanation: Explanation, context: StepContext): DraftStep {
  const { host, provider, login, mesh } = explanation;
  const names = namesIn(context);
  if (login?.result === "host-key-changed")
    return byHand(
      `find out why the SSH key of ${host} has changed, and only then record the new one`,
      onFleet(context, "trust", "--replace", host),
    );
  if (login?.result === "login-refused") return refusedLoginStep(login.keyFault, context);
  const isHeard = mesh.state === "up" || mesh.state === "silent";
  const isUp = isHeard && !mayHaveStopped(explanation);
  if (Object.hasOwn(LIST_APIS, provider) && login?.result !== "stalled")
    return look(
      isUp
        ? `the machine runs; ask the provider whether the SSH address of ${names} has moved`
        : `ask the provider whether ${names} ${context.hosts.length === 1 ? "has" : "have"} stopped or moved`,
      onFleet(context, `sync ${provider}`),
    );
  const ssh = onHost(context, "ssh");
  if (login?.result === "stalled")
    return byHand(
      `restart sshd on ${names} from the machine's console, or reboot it; then try the login`,
      ssh,
    );
  const isRented = provider !== "local" && provider !== "unknown";
  const advice = isUp
    ? `the machine runs; check ssh_user, the SSH address, sshd and the firewall of ${names}`
    : isRented
      ? `see at the provider whether the machine has stopped, and start ${names} there; if it runs, check its SSH address, sshd and firewall`
      : `check whether ${names} ${context.hosts.length === 1 ? "has" : "have"} stopped, gone to sleep or lost the network, and mend that`;
  const step = byHand(`${advice}; then try the login`, ssh);
  const canLeave = !isUp && !explanation.plan.voter && !explanation.plan.coordinator;
  return canLeave
    ? { ...step, or: [{ advice: "delete its entry from the inventory, if the machine is gone" }] }
    : step;
}

function refusedLoginStep(fault: KeyFault | undefined, context: StepContext): DraftStep {
  const names = namesIn(context);
  // `fleet ssh` may succeed with these faults, and so would prove nothing.
  const andCheck = (advice: string) =>
    byHand(`${advice}; then check again`, onHost(context, "why"));
  if (fault === "expired") return andCheck(`renew the SSH certificate for ${names}`);
  if (fault === "tailscale-ssh")
    return andCheck(
      `open the link of Tailscale's check if there is one, or let an ssh rule of the tailnet's policy accept the login to ${names} without a check`,
    );
  if (fault === "needs-ssh")
    return andCheck(
      `let ${names} accept a key that needs no token or second step, and name it with ssh_key`,
    );
  return byHand(
    `correct ssh_user and ssh_key of ${names}, or authorize the key there; then try the login`,
    onHost(context, "ssh"),
  );
}
