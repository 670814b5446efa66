/** Turns a simulated host into a Mac whose sudo needs a password. */

import { unpackFolder } from "../../../../../components/features/selfManaged/packedFolder";
import { type RunResult, type TimedScript } from "../../../../../components/host/connector";
import { type Facts } from "../../../../../components/host/facts";
import { type ProbeResult, type ProbeTarget } from "../../../../../components/host/probe/types";
import { type Phase, phaseText } from "../../../../../components/host/remoteText";
import { SUDO_REFUSED } from "../../../../../components/host/sudoPassword";
import { type Connection } from "../../../../../hosts/plan/types";
import { type SimulatedHosts } from "../../../../../lab/simulation/hosts";
import { entryOf } from "../../../../../lab/simulation/inventory";
import { type Agent, Installer, InstallError } from "./installer";

export const MAC = "h1";
export const PASSWORD = "sesame";
export const MAC_ENTRY = { p2p_managed: "installer", supervisor: "launchd", ssh_user: "team" };

const NO_ROOT = "team is neither root nor has passwordless sudo";

const isMac = ({ host }: Connection): boolean => host === entryOf(MAC)["ssh_host"];

const exit = (code: number, stdout = "", stderr = ""): RunResult => ({
  ok: true,
  milliseconds: 1,
  code,
  stdout,
  stderr,
});

/** Returns the script that was given to sudo with the right password, or undefined. */
function unlocked(script: TimedScript): TimedScript | undefined {
  const [password, command = "", ...input] = script.stdin.split("\n");
  return password === PASSWORD ? { ...script, command, stdin: input.join("\n") } : undefined;
}

/** Leaves out what only root can read. payload/agent/release/public_record.py provides the releases. */
function withoutRoot(probe: ProbeResult): ProbeResult {
  if (probe.class !== "ready") return probe;
  const facts: Facts = {
    ...probe.facts,
    init: "launchd",
    elevated: false,
    user: "team",
    installedAgent: null,
    lastRun: null,
    files: {},
    secrets: {},
    history: probe.facts.history?.map((entry) => ({ ...entry, error: null })),
  };
  return { class: "degraded", facts, reason: NO_ROOT, milliseconds: 1 };
}

export function addMac(hosts: SimulatedHosts): void {
  const probe = hosts.probe.bind(hosts);
  const stage = hosts.stage.bind(hosts);
  const runPhase = hosts.runPhase.bind(hosts);
  const run = hosts.run.bind(hosts);
  /** Every command probes the Mac before it changes anything there. */
  let target: ProbeTarget;

  const agent: Agent = {
    async release() {
      const request = { ...target.request, daemonOnly: undefined };
      const found = (await probe([{ ...target, request }])).get(MAC);
      if (found?.class !== "ready") throw new InstallError("the Mac does not answer");
      return found.facts.release;
    },
    stage(digest, contents) {
      const stdin = JSON.stringify({ digest, contents });
      return stage(target.connection, { command: "", stdin, deadline: 1 });
    },
    run: (phase, request) => hosts.host(MAC).run(phase, { ...request }),
  };
  const installer = new Installer(agent);

  async function runAsRoot({ command, stdin }: TimedScript): Promise<RunResult> {
    if (command === "true") return exit(0);
    const phase = /\/\S+ (\w+)\|\|/.exec(command)?.[1] as Phase | undefined;
    if (phase && command === phaseText(phase)) {
      const answer = await agent.run(phase, JSON.parse(stdin) as object);
      if (phase === "rollback" && answer["ok"]) await installer.followRollback();
      return exit(0, JSON.stringify({ phase, node: MAC, ...answer }));
    }
    const folder = unpackFolder(stdin.trim());
    if (!folder) return exit(127);
    try {
      return exit(0, await installer.install(folder, command.match(/(?<= )--[a-z-]+/g) ?? []));
    } catch (error) {
      if (!(error instanceof InstallError)) throw error;
      return exit(1, "", `error: ${error.message}\n`);
    }
  }

  hosts.probe = async (targets) => {
    target = targets.find(({ name }) => name === MAC) ?? target;
    const results = [...(await probe(targets))];
    return new Map(results.map(([name, one]) => [name, name === MAC ? withoutRoot(one) : one]));
  };
  hosts.stage = (connection, script) => {
    const allowed = isMac(connection) ? unlocked(script) : script;
    return allowed ? stage(connection, allowed) : Promise.resolve(NO_ROOT);
  };
  hosts.runPhase = (connection, phase, stdin) =>
    isMac(connection)
      ? Promise.resolve({ kind: "lost", why: NO_ROOT })
      : runPhase(connection, phase, stdin);
  hosts.run = (connection, script) => {
    if (!isMac(connection) || hosts.faults.get(MAC) === "off") return run(connection, script);
    const allowed = unlocked(script);
    return allowed ? runAsRoot(allowed) : Promise.resolve(exit(SUDO_REFUSED));
  };
  // The forwarders of its peers report the folder that it was installed from.
  hosts.moreFacts = (name, { paths }) => {
    if (name === MAC || !paths || !hosts.all().some((one) => one.name === MAC && one.answers))
      return {};
    const peer = { active: "direct", up: ["direct"], down: {}, daemon: "up" };
    const watched = { ...paths.watched, [MAC]: { ...peer, folder: installer.folder } };
    return { paths: { ...paths, watched } };
  };
}
