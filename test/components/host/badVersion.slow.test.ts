/** The agent of a bad version meets a container whose daemon and forwarder work. */

import { paths } from "../../../components/fleet/settings/features/paths";
import { sha256 } from "../../../components/host/digest";
import { parseFacts, parseVerdict } from "../../../components/host/verdict";
import { eventually } from "../../eventually";
import { describeUnless } from "../../skip";
import { identityOf } from "../features/paths/forwarders";
import { Box } from "./box";
import { BoxAgent } from "./boxAgent";
import { withEditedPackage } from "./editedPackage";
import { type Mistake, MISTAKES } from "./mistakes";

jest.setTimeout(900_000);

const BASE = "/opt/ringrift-p2p";
const START_FILES = `current/run *.py paths/*.py services/*/run supervisor/start supervisor/conf.d/* venv/lib/*/site-packages/p2p_fleet_*`;

let host: BoxAgent;
let runs = 0;
/** Another name gives the host another key. */
let keyName = "first";

/** Renders the host's specs, each time with another list of nodes. */
async function render() {
  const { renderActivate, renderPrepare, renderSecrets } =
    await import("../../../components/host/render");
  const { forwarderContents, forwarderPart } =
    await import("../../../components/features/paths/part");
  const { leaderPart, starterProgram } = await import("../../../components/fleet/leader/part");
  const { watchdogPart, watchdogProgram } =
    await import("../../../components/features/machine/watchdog/part");
  const plan = { ...host.plan, forwarded: true, coordinator: true };
  const { text, roots } = await identityOf(keyName);
  const nodes = JSON.stringify({
    methods: ["direct"],
    nodes: { c2: { number: 1, port: 8770 }, [`new-${++runs}`]: { number: 2, port: 8770 } },
  });
  const settings = { ...paths.parse({}), enabled: undefined };
  const parts = [
    watchdogPart(plan, { seconds: 600, startSeconds: 600 }),
    leaderPart(plan, { node: "c2", term: 1, stepsDown: true, pending: [], movedFrom: [] }, false),
    forwarderPart(plan, {
      settings,
      nodes,
      identity: { roots, own: { text, digest: sha256(text).slice(0, 16) } },
      tailnet: "none",
      accessFile: null,
      servesEntry: false,
    }),
  ];
  const options = { ...host.options, inventory: null, parts };
  return {
    texts: [...new Map(forwarderContents({ nodes })).values(), starterProgram(), watchdogProgram()],
    prepare: renderPrepare(plan, options),
    secrets: renderSecrets(plan, null, parts),
    activate: renderActivate(plan, options),
  };
}

/** Runs the phases in the order of a run, and returns the first error. */
function up(...edits: readonly Omit<Mistake, "named">[]): Promise<string | undefined> {
  const edit = (path: string, text: string) =>
    edits.reduce(
      (all, { file, from, to }) => (path.endsWith(file) ? all.replace(from, to) : all),
      text,
    );
  return withEditedPackage(edit, async () => {
    const { packContent, phaseText, stageScript } =
      await import("../../../components/host/remoteText");
    const specs = await render();
    const errorOf = (output: string) => {
      const verdict = parseVerdict(output);
      if (!verdict.ok) throw new Error(output);
      return verdict.value.error;
    };
    const run = (phase: "prepare" | "secrets" | "activate") =>
      errorOf(host.box.sh(phaseText(phase), JSON.stringify(specs[phase])));
    const contents = specs.texts.map((text) => [sha256(text), packContent(text)] as const);
    expect(errorOf(host.box.exec(stageScript(Object.fromEntries(contents))))).toBeUndefined();
    return [run("prepare"), run("secrets")].find(Boolean) ?? run("activate");
  });
}

const startFiles = () => host.sh(`cd ${BASE}; sha256sum ${START_FILES}`);
const daemon = () => host.sh("pgrep -of '^[^ ]*python scripts/p2p_orchestrator'");

async function restartContainer(): Promise<void> {
  const supervisord = host.sh(`cat ${BASE}/supervisor/supervisord.pid`);
  host.sh(`kill -KILL ${supervisord} $(pgrep -P ${supervisord}); /root/onstart.sh`);
  const ask = "curl -sf 127.0.0.1:8770/health && curl -sf 127.0.0.1:8778/ready && echo both; true";
  await eventually(() => host.sh(ask).endsWith("both") || undefined, 300);
}

describeUnless(Box.obstacle())("a new version of our own files", () => {
  beforeAll(async () => {
    host = new BoxAgent(await Box.create());
    host.logInAs("worker");
    expect(await up()).toBeUndefined();
  });
  afterAll(() => host.box.destroy());

  it.each(Object.entries(MISTAKES))("replaces nothing if the %s is broken", async (_, mistake) => {
    const before = [startFiles(), daemon()];
    expect(await up(mistake)).toContain(mistake.named);
    expect([startFiles(), daemon()]).toEqual(before);
    expect(host.sh(`cat ${BASE}/paths/nodes.json`)).toContain(`"new-${runs}"`);
    await restartContainer();
  });

  it.each(["import errno(", "import erno"])(
    "names a guard that stops the agent: %s",
    async (to) => {
      const said = await withEditedPackage(
        (path, text) =>
          path.endsWith("data_guard_hook.py") ? text.replace("import errno", to) : text,
        async () =>
          host.box.exec((await import("../../../components/host/remoteText")).stageScript()),
      );
      expect(said).toMatch(/Error: .*data_guard_hook\.py, line/);
    },
  );

  it("takes back a forwarder that has waited for a secret, and keeps the secret", async () => {
    const before = startFiles();
    keyName = "second";
    const { text } = await identityOf(keyName);
    expect(await up(MISTAKES.forwarder)).toContain("forwarder.py is back");
    expect([startFiles(), host.sh("cat /etc/ringrift/node-identity.pem")]).toEqual([
      before,
      text.trim(),
    ]);
    await restartContainer();
  });

  it("is installed beside the running daemon if it is sound, and ends no job", async () => {
    const comment = (file: string, from: string) => ({ file, from, to: `${from} (new)` });
    const [before, pid] = [startFiles().split("\n"), daemon()];
    // A real start would end this job, which has the mark of a daemon that is gone.
    host.sh("prlimit --locks=87704000000: sleep 9999 >/dev/null 2>&1 &");
    const error = await up(
      ...[
        "descent.py",
        "leader_start.py",
        "watchdog.py",
        "_guard_hook.py",
        "observer_files.py",
        "forwarder/main.py",
      ].map((file) => comment(file, '"""')),
      comment("service_own.py", "# Two starts"),
      comment("support.py", "edits are overwritten"),
      comment("support.conf", "; Below 999"),
    );
    expect([error, daemon(), host.sh("pgrep -fc '^sleep 9999'")]).toEqual([undefined, pid, "1"]);
    const kept = startFiles()
      .split("\n")
      .filter((line) => before.includes(line));
    expect(kept.map((line) => line.replace(/.*\//, ""))).toEqual([
      "ringrift-p2p-node.conf",
      "p2p_fleet_data_guard.pth",
      "p2p_fleet_kill_guard.pth",
      "p2p_fleet_observer.pth",
      "p2p_fleet_port_guard.pth",
    ]);
    expect(
      host.sh(`find ${BASE} -name 'dry-star[t]' -o -name previous.json; ! pgrep -af 'dry-star[t]'`),
    ).toBe("");
    await restartContainer();
  });

  it("learns from a probe which nodes the host lists", async () => {
    const { factsRequest } = await import("../../../components/host/compare");
    const { probeScript } = await import("../../../components/host/remoteText");
    const listedNodes = ["c2", `new-${runs}`];
    const { prepare, activate } = await render();
    const output = host.box.exec(probeScript(factsRequest(prepare, activate, null)));
    expect(parseFacts(output)).toMatchObject({ value: { listedNodes } });
  });
});
