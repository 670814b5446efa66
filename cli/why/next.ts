/** Chooses the command with which to go on after `fleet why`. Pure. */

import { STATES } from "../../components/fleet/conditions/states";
import { type NodeState } from "../../components/fleet/report/state";
import { idleTraining, killCommand } from "../../components/fleet/work/idleTraining";
import { OBSTACLES } from "../../components/fleet/work/obstacles";
import { type Problem } from "../../components/fleet/work/types";
import { GPU_REMEDY } from "../../components/host/facts/gpu";
import { LOOP_NAME } from "../../components/ringrift/loop";
import { type KeyFault } from "../../components/ssh/failure";
import { shellWord } from "../../hosts/shellWord";
import { type InventoryOptions } from "../remote/target";
import { REMEDIES } from "../status/problems";
import { LIST_APIS } from "../sync/fetchPages";
import { type Explanation, mayHaveStopped, type WorkObstacle } from "./explain";

export interface NextCommand {
  readonly advice: string;
  readonly command: string;
}

export interface Invocation extends InventoryOptions {
  /** In a fleet with several stacks, the one that deploys the host. */
  readonly owner?: string | undefined;
  /** In such a fleet, the one with the voters and the leader. */
  readonly votersStack?: string | undefined;
  /** The hosts that `up` or `restart` is to change. @default the explained one */
  readonly limit?: string;
}

/** Builds commands for the same inventory and stack. */
class Commands {
  constructor(
    private readonly host: string,
    private readonly invocation: Invocation,
  ) {}

  /** Builds a command with its options first, because what follows the host of `ssh` is the remote command. */
  fleet(command: string, ...words: string[]): string {
    const { file } = this.invocation;
    const named = file === undefined || file === "-" ? [] : [file];
    const isArgument = ["check", "plan", "status"].includes(command);
    const inventory = isArgument || named.length === 0 ? named : ["--file", ...named];
    return `npx fleet ${command} ${this.join(...inventory, ...words)}`.trimEnd();
  }

  onHost(command: string, ...words: string[]): string {
    return this.fleet(command, this.host, ...words);
  }

  /** Builds a command that takes the inventory from the stack. */
  withStack(command: string, ...words: string[]): string {
    return `npx fleet ${command} ${this.join(...words)}`.trimEnd();
  }

  inVotersStack(): Commands {
    return new Commands(this.host, { ...this.invocation, owner: this.invocation.votersStack });
  }

  up(): string {
    return this.withStack("up", "--limit", this.invocation.limit ?? this.host);
  }

  private join(...words: string[]): string {
    const stack = this.invocation.owner ?? this.invocation.stack;
    return [...(stack === undefined ? [] : ["--stack", stack]), ...words].map(shellWord).join(" ");
  }
}

const step = (advice: string, command: string): NextCommand => ({ advice, command });

/** Returns a command for the same inventory and stack. */
export function fleetLine(invocation: Invocation, command: string, ...words: string[]): string {
  const commands = new Commands("", invocation);
  const takesFile = !["preview", "up", "repair"].includes(command);
  return takesFile ? commands.fleet(command, ...words) : commands.withStack(command, ...words);
}

/** Returns advice and a command for the problem `about`, or by default for the most basic thing that is wrong. */
export function nextStep(
  explanation: Explanation,
  invocation: Invocation,
  about?: Problem | "stale-keys",
): NextCommand {
  const commands = new Commands(explanation.host, invocation);
  const applyEdit = step(
    "to apply the edit, which ends running selfplay",
    commands.fleet("restart", invocation.limit ?? explanation.host),
  );
  if (about === "stale-keys") return applyEdit;
  if (about) return forProblem(about, explanation, commands);
  if (explanation.status === null) return forUndeployed(explanation, commands);
  const { state, selfManaged } = explanation.status;
  if (state !== "HEALTHY")
    return selfManaged
      ? forSilentMember(explanation, commands)
      : forUnhealthy(state, explanation, commands);
  const idle = idleTraining(explanation.jobs ?? [], explanation.status.work?.gpuPercent);
  if (idle.length > 0)
    return step(
      "its GPU is idle during a training; if that lasts, the job hangs, and this ends it",
      `${commands.onHost("exec")} -- ${killCommand(idle)}`,
    );
  const [obstacle] = explanation.obstacles;
  if (obstacle) return forObstacle(obstacle, explanation, commands);
  const [problem] = explanation.problems;
  if (problem) return forProblem(problem, explanation, commands);
  if (explanation.status.staleKeys) return applyEdit;
  if (explanation.status.newErrors)
    return step("to see whether the new errors matter", commands.onHost("logs"));
  const [stall] = explanation.status.observed?.stalls ?? [];
  if (selfManaged)
    return stall
      ? step("it has stalled; to see whether other hosts do too", commands.fleet("status"))
      : step("nothing is known to be wrong; to see the whole fleet", commands.fleet("status"));
  const { work } = explanation.status;
  const [leader] = explanation.leader?.leaders ?? [];
  if (work?.idle && explanation.lostClaims)
    return step(
      `the leader still counts the job ${explanation.lostClaims.join(", ")} as this host's, which keeps other jobs for that board away. Unless it starts now, ${REMEDIES["job-abandoned"]}; to see the queue`,
      commands.fleet("status", "--full"),
    );
  if (work?.idle && work.excused === null && leader !== undefined)
    return explanation.leaderIsSelfManaged
      ? step(
          `no limit keeps jobs away, but ${leader} refuses new hosts until its folder is installed; to see whether that installation is pending`,
          commands.inVotersStack().withStack("preview"),
        )
      : step("no limit keeps jobs away; read the leader's log", commands.fleet("logs", leader));
  if (stall) {
    const service = stall.program === "loop" ? ["--service", LOOP_NAME] : [];
    return step("to see what it logged around its stalls", commands.onHost("logs", ...service));
  }
  return step("nothing keeps it from its work; to watch it", commands.onHost("logs", "-f"));
}

function forUndeployed({ plan, mesh }: Explanation, commands: Commands): NextCommand {
  if (plan.action === "refused") return step("correct its entry, then", commands.fleet("check"));
  if (plan.leaving && mesh.state === "up")
    return step("it is retired, but still runs; to uninstall it", commands.up());
  return step("to deploy it, change its entry, then", commands.fleet("plan"));
}

function forSilentMember({ host, mesh }: Explanation, commands: Commands): NextCommand {
  if (mesh.state === "unknown")
    return step(
      "start the other daemons first; to see why they are down",
      commands.fleet("status"),
    );
  return step(
    "its team has to start it on the machine, or install it from the folder that this writes",
    commands.withStack("outputs", "--format", "node", "--host", host),
  );
}

function forUnhealthy(
  state: Exclude<NodeState, "HEALTHY">,
  explanation: Explanation,
  commands: Commands,
): NextCommand {
  const { remedy } = STATES[state];
  switch (state) {
    case "UNTRUSTED":
      return step(
        "compare the fingerprint, and record the key",
        commands.fleet("trust", explanation.login?.unpinned ?? explanation.host),
      );
    case "UNREACHABLE":
      return forUnreachable(explanation, commands);
    case "SLOW":
    case "DEGRADED":
      return step(remedy, commands.onHost("ssh"));
    case "BLOCKED":
      return step(`${remedy}, then`, commands.up());
    case "NOT STARTED":
      if (explanation.refusals.length > 0)
        return step("do what the refusal above says, then", commands.up());
      if (explanation.lastFailure)
        return step("remove the cause of the failure above, then", commands.up());
      return step(remedy, commands.up());
    case "CRASHED":
      return explanation.lastError?.includes("ModuleNotFoundError")
        ? step("install what is missing; other modules go into p2p:requirements", commands.up())
        : step(remedy, commands.onHost("logs"));
    case "STARTING":
      return step(remedy, commands.onHost("logs", "-f"));
    case "ISOLATED":
      return step(remedy, commands.onHost("logs"));
    case "NOT ANSWERING":
      return step(remedy, commands.onHost("restart"));
  }
}

function forUnreachable(explanation: Explanation, commands: Commands): NextCommand {
  const { host, provider, login, mesh } = explanation;
  if (login?.result === "host-key-changed")
    return step(
      "find out why the key has changed; only then",
      commands.fleet("trust", "--replace", host),
    );
  if (login?.result === "login-refused") return forRefusedLogin(login.keyFault, commands);
  const isHeard = mesh.state === "up" || mesh.state === "silent";
  const isUp = isHeard && !mayHaveStopped(explanation);
  if (Object.hasOwn(LIST_APIS, provider) && login?.result !== "stalled")
    return step(
      isUp
        ? "the machine runs; ask the provider whether its SSH address has moved"
        : "ask the provider whether the machine has stopped or moved",
      commands.fleet(`sync ${provider}`),
    );
  return step(
    isUp
      ? "the machine runs; check its SSH address, sshd and firewall, then"
      : isHeard
        ? "see at its provider whether the machine has stopped; if not, check its SSH address, sshd and firewall, then"
        : "check or reboot the machine at its provider, then",
    commands.onHost("ssh"),
  );
}

function forRefusedLogin(fault: KeyFault | undefined, commands: Commands): NextCommand {
  if (fault === "expired") return step("renew the SSH certificate, then", commands.onHost("why"));
  if (fault === "tailscale-ssh")
    return step(
      "open the check's link if there is one, or let an ssh rule of the tailnet's policy accept this login without a check, then",
      commands.onHost("why"),
    );
  // `fleet ssh` may succeed here, and so would prove nothing.
  if (fault === "needs-ssh")
    return step(
      "let the host accept a key that needs no token or second step, name it with ssh_key, then",
      commands.onHost("why"),
    );
  return step("correct ssh_user and ssh_key, or authorize the key, then", commands.onHost("ssh"));
}

function forProblem(
  { kind, host, service: named }: Problem,
  explanation: Explanation,
  commands: Commands,
): NextCommand {
  const remedy = REMEDIES[kind];
  if (kind === "data-lost")
    return step(`${remedy}; to see the copy`, commands.fleet("status", "--full"));
  if (kind === "withdrawn-code")
    return step(`${remedy}; to see what that would change`, commands.withStack("preview"));
  if (kind === "gpu-unseen") return step(remedy, commands.onHost("restart"));
  const service = explanation.status?.services?.find(({ name }) => name === named);
  if (kind === "service-down" && service)
    return service.state === "crashed"
      ? step("read why the service ends", commands.onHost("logs", "--service", service.name))
      : step("install and start the service", commands.up());
  if (kind === "result-refused")
    return step(
      "the model is still on the host; to drain it and fetch its files",
      commands.onHost("drain", "--collect"),
    );
  if (host === null || explanation.status?.selfManaged)
    return step(`${remedy}; to see the whole fleet`, commands.fleet("status", "--full"));
  return step(`${remedy}; to read its log`, commands.onHost("logs"));
}

function forObstacle(
  { kind }: WorkObstacle,
  explanation: Explanation,
  commands: Commands,
): NextCommand {
  switch (kind) {
    case "cut-off":
      return step(OBSTACLES[kind].remedy, commands.onHost("logs"));
    case "leader":
      return step("the fleet needs one leader; to see who follows whom", commands.fleet("leader"));
    case "old-leader":
      return step(OBSTACLES[kind].remedy, commands.onHost("restart"));
    case "role":
      return step(`${OBSTACLES[kind].remedy}, run up, then`, commands.onHost("restart"));
    case "queue":
      return step(
        OBSTACLES[kind].remedy,
        commands
          .inVotersStack()
          .fleet("restart", explanation.leader?.leaders[0] ?? explanation.host),
      );
    case "gpu":
      return step(`${GPU_REMEDY}; to see the GPUs`, commands.onHost("ssh", "nvidia-smi"));
    case "drained":
      return step("to let it take work again", commands.onHost("drain", "--end"));
    case "disk":
      return step(
        `${OBSTACLES[kind].remedy}; to see the disks`,
        commands.onHost("ssh", "df", "-h"),
      );
    case "memory":
      return step(
        `${OBSTACLES[kind].remedy}; to see the largest processes`,
        commands.onHost(
          "ssh",
          explanation.service?.manager === "launchd"
            ? "ps -amxo pid,rss,command | head"
            : "ps aux --sort=-rss | head",
        ),
      );
    case "memory-installed":
      return step(`${OBSTACLES[kind].remedy}, then`, commands.withStack("up"));
  }
}
