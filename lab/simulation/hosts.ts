/** Hosts in memory behind the connector. They learn of a run only what real hosts would: its scripts and their input. */

import {
  type Connector,
  type PhaseResult,
  type RunResult,
  type TimedScript,
} from "../../components/host/connector";
import { type Facts } from "../../components/host/facts";
import { type ProbeResult, type ProbeTarget } from "../../components/host/probe/types";
import { type Phase, phaseText } from "../../components/host/remoteText";
import { type Release } from "../../components/host/spec";
import { verdictSchema } from "../../components/host/verdict";
import { type Connection } from "../../hosts/plan/types";
import { factsOf } from "./facts";
import { type Fault, NO_SPACE, SimulatedHost } from "./host";
import { hostKeyOf } from "./inventory";

/** Returns a command's output, or undefined for a command that is not its own. */
export type CommandHandler = (host: SimulatedHost, script: TimedScript) => string | undefined;

type Obstacle = Extract<RunResult, { ok: false }>;

const notSimulated = (): Promise<never> => Promise.reject(new Error("this is not simulated"));

export class SimulatedHosts implements Connector {
  readonly faults = new Map<string, Fault>();
  /** On these commits, a daemon is healthy but asks for no work. */
  readonly idleCommits = new Set<string | null>();
  /** Says whether the daemon exits at its start with this release, on every host. */
  crashes: (release: Release) => boolean = () => false;
  /** Maps a commit that changes nothing in `p2p:daemonPaths` to the last one that has. */
  readonly sameCode = new Map<string, string>();
  /** These hosts refuse logins, whatever else goes on there. */
  readonly withoutSsh = new Set<string>();
  /** The daemons that were started since `beginRun`, in their order. */
  readonly started: string[] = [];
  /** What was done to hosts since `beginRun`, such as `h1 prepare`, in its order. */
  readonly calls: string[] = [];
  /** A command that none of these answers fails. */
  readonly handlers: CommandHandler[] = [];
  /** Adds facts that the simulation lacks. */
  moreFacts: (name: string, facts: Facts) => Partial<Facts> = () => ({});
  /** Returns why the tailnet refuses an auth key. */
  redeem: (key: string) => Promise<string | undefined> = () => Promise.resolve("no tailnet");

  /** By the address of their sshd. */
  private readonly machines = new Map<string, SimulatedHost>();

  /** A run begins, long after the last one. */
  beginRun(): void {
    this.started.length = 0;
    this.calls.length = 0;
  }

  /** @throws Error for a host that was never probed */
  host(name: string): SimulatedHost {
    const host = this.machines.values().find((one) => one.name === name);
    if (!host) throw new Error(`${name} was never probed`);
    return host;
  }

  /** Returns every host that was probed. */
  all(): SimulatedHost[] {
    return [...this.machines.values()];
  }

  addressOf(name: string): string {
    return `100.64.0.${[...this.machines.values()].indexOf(this.host(name)) + 1}`;
  }

  probe(targets: readonly ProbeTarget[]): Promise<Map<string, ProbeResult>> {
    for (const { name, connection } of targets)
      if (!this.machines.has(endpoint(connection)))
        this.machines.set(endpoint(connection), new SimulatedHost(name, hostKeyOf(name), this));
    return Promise.resolve(new Map(targets.map((one) => [one.name, this.probeOne(one)])));
  }

  stage(connection: Connection, { command, stdin }: TimedScript): Promise<string | undefined> {
    const host = this.logIn(connection, "stage");
    if ("ok" in host) return Promise.resolve(host.reason);
    const { digest, contents } = JSON.parse(stdin.trimEnd().split("\n").at(-1) ?? "") as {
      digest: string;
      contents: Record<string, string>;
    };
    if (command === phaseText("stage") && host.agent !== digest)
      return Promise.resolve("the agent was not staged");
    if (host.fault === "full disk") return Promise.resolve(NO_SPACE);
    host.agent = digest;
    host.lacksDataGuard = false;
    host.receive(contents);
    return Promise.resolve(undefined);
  }

  async runPhase(connection: Connection, phase: Phase, stdin: string): Promise<PhaseResult> {
    const lost = (why: string) =>
      ({ kind: "lost", why: `${phase}: the command did not finish: ${why}` }) as const;
    const host = this.logIn(connection, phase);
    if ("ok" in host) return lost(host.reason);
    const answer = await host.run(phase, JSON.parse(stdin) as Record<string, unknown>);
    if (phase === "activate" && host.fault === "lost session")
      return lost("logged in, but the connection was lost");
    return { kind: "verdict", verdict: verdictSchema.parse({ phase, node: host.name, ...answer }) };
  }

  disarm(connection: Connection): Promise<string | undefined> {
    const host = this.logIn(connection, "disarm");
    if ("ok" in host) return Promise.resolve(host.reason);
    const { armed } = host;
    host.armed = undefined;
    if (!armed || host.fault !== "locked out") return Promise.resolve(undefined);
    host.prepared = host.prepared && { ...host.prepared, firewall: armed.before?.firewall ?? null };
    return Promise.resolve("no new connection succeeded");
  }

  run(connection: Connection, script: TimedScript): Promise<RunResult> {
    const host = this.logIn(connection);
    if ("ok" in host) return Promise.resolve(host);
    const stdout = [...this.handlers, this.copier].reduce<string | undefined>(
      (output, handler) => output ?? handler(host, script),
      undefined,
    );
    const exit = { code: stdout === undefined ? 127 : 0, stdout: stdout ?? "", stderr: "" };
    return Promise.resolve({ ok: true, milliseconds: 1, ...exit });
  }

  /** Answers a new leader's fetch. These hosts have no data, so it only fails if the old leader is off. */
  private readonly copier: CommandHandler = ({ name }, { command }) => {
    const asked = /copier\.py prefetch (?:-- '(.*?)')?/.exec(command);
    if (!asked) return undefined;
    const [, old = ""] = asked;
    const isOff = this.faults.get(old) === "off";
    return JSON.stringify({ obstacle: isOff ? `${old} does not answer ${name}` : null });
  };

  readonly stream = notSimulated;
  readonly withPorts = notSimulated;
  readonly scanKeys = notSimulated;

  close(): Promise<void> {
    return Promise.resolve();
  }

  private probeOne({ name, connection, request }: ProbeTarget): ProbeResult {
    const host = this.logIn(connection);
    if ("ok" in host) {
      const { kind, reason } = host;
      return kind === "untrusted" || kind === "no-answer"
        ? { class: "untrusted", reason }
        : { class: "unreachable", kind, reason, milliseconds: 1 };
    }
    const running = [...this.machines.values()].filter((one) => one.answers);
    const facts = factsOf(host, request, { running, isNew: this.started.includes(name) });
    return { class: "ready", facts: { ...facts, ...this.moreFacts(name, facts) }, milliseconds: 1 };
  }

  private logIn(connection: Connection, call?: string): SimulatedHost | Obstacle {
    const refuse = (kind: Obstacle["kind"], reason: string): Obstacle => ({
      ok: false,
      kind,
      reason,
      milliseconds: 1,
    });
    const host = this.machines.get(endpoint(connection));
    if (connection.hostKey === null) return refuse("untrusted", "no ssh_host_key is pinned");
    if (!host || host.fault === "off" || host.fault === "no SSH" || this.withoutSsh.has(host.name))
      return refuse("timed-out", "no answer");
    if (connection.hostKey !== host.hostKey)
      return refuse("host-key-changed", "the host key has changed");
    if (call !== undefined) this.calls.push(`${host.name} ${call}`);
    return host;
  }
}

const endpoint = ({ host, port }: Connection): string => `${host}:${port}`;
