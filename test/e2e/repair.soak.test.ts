import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type PassReport } from "../../cli/repair/report";
import { NODE_CONF } from "../../components/host/names";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { Receiver } from "./receiver";
import { processesOf } from "./runProcesses";
import { smallLab } from "./smallLab";

// Not covered: Pulumi Cloud's lock, and the real Slack and Discord.

jest.setTimeout(900_000);

const [VOTER, WORKER] = ["h1", "h2"];
const STOP = "systemctl stop ringrift-p2p-node";

// The tests share one lab, in this order.
onLab("fleet repair", () => {
  const folder = mkdtempSync(join(tmpdir(), "repair-"));
  let fleet: LabFleet;
  let chat: Receiver;

  async function repair(...args: string[]) {
    const from = chat.messages.length;
    const { code, stdout, stderr } = await fleet.command("repair", "-s", "lab", "--json", ...args);
    if (stdout === "") throw new Error(`no report: ${stderr}`);
    const report = JSON.parse(stdout) as PassReport;
    if (report.outcome === "failed") throw new Error(stderr);
    return { code, ...report, told: chat.told("/slack", from).map(({ text }) => text) };
  }
  const must = async (...args: string[]): Promise<void> => {
    const { code, stdout, stderr } = await fleet.command(...args, "--stack", "lab");
    if (code !== 0) throw new Error(stdout + stderr);
  };
  const text = (part: string) => expect.stringContaining(part) as string;
  const isRunning = async () => (await fleet.startedAt(WORKER)) !== null;
  const stop = () => fleet.lab.inside(WORKER, ["sh", "-c", STOP]);
  const left = (part: string) => [{ hosts: [WORKER], detail: text(part) }];

  beforeAll(async () => {
    fleet = await LabFleet.up({
      ...smallLab(folder, { hosts: [VOTER, WORKER], voters: [VOTER] }),
      hasPassphrase: true,
    });
    chat = await Receiver.start(fleet.lab);
    await fleet.stopQuickly([VOTER, WORKER]);
    await fleet.setSecret("p2p:slackWebhook", chat.url("/slack"));
    fleet.configure("p2p:repair", { maxPerDay: 1 });
    fleet.configure("p2p:policy", { maxUnreachable: 1 });
    await fleet.mustUp();
  });

  afterAll(async () => {
    (chat as Receiver | undefined)?.stop();
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true });
  });

  it("refuses an edit that nobody has confirmed, and says so once", async () => {
    await stop();
    fleet.configure("p2p:env", { EXAMPLE: "1" });
    const refused = { code: 1, outcome: "refused", reasons: [text("confirmed up: p2p:env;")] };
    expect(await repair()).toMatchObject({ ...refused, told: [text("p2p:env")] });
    expect(await repair()).toMatchObject({ ...refused, told: [] });
    const { stdout } = await fleet.command("status", "-s", "lab");
    expect(stdout.replace(/\s+/g, " ")).toMatch(
      /failover is off, because passes on .* are refused: .*p2p:env/,
    );
    expect(await isRunning()).toBe(false);
    fleet.configure("p2p:env", undefined);
  });

  it("does nothing while it is paused", async () => {
    await must("repair", "--pause");
    expect(await repair()).toMatchObject({ code: 3, outcome: "paused" });
    expect(await isRunning()).toBe(false);
    await must("repair", "--resume");
  });

  it("raises an alert for the lock of a killed run, and leaves it", async () => {
    const gone = spawn("true");
    await once(gone, "close");
    const locks = fleet.lab.directory.file("state/.pulumi/locks/organization/p2p/lab");
    const owner = { pid: gone.pid, username: "ci", hostname: hostname(), timestamp: new Date() };
    mkdirSync(locks, { recursive: true });
    writeFileSync(join(locks, "killed.json"), JSON.stringify(owner));
    expect(await repair()).toMatchObject({
      code: 1,
      outcome: "locked",
      told: [text("pulumi cancel")],
    });
    rmSync(join(locks, "killed.json"));
  });

  it("starts a stopped daemon and reverts drift, as often as the limit allows", async () => {
    await fleet.lab.inside(WORKER, ["sh", "-c", `echo EDITED=1 >> ${NODE_CONF}`]);
    expect(await repair()).toMatchObject({
      code: 0,
      repaired: [{ hosts: [WORKER] }],
      told: [text(`repaired ${WORKER}`)],
    });
    expect(await isRunning()).toBe(true);
    expect(await fleet.on(WORKER, `cat ${NODE_CONF}`)).not.toContain("EDITED");
    await stop();
    expect(await repair()).toMatchObject({ code: 1, repaired: [], left: left("maxPerDay") });
    expect(await isRunning()).toBe(false);
  });

  it("takes neither a preview nor an up of some hosts for a confirmation", async () => {
    fleet.configure("p2p:repair", { maxPerDay: 9 });
    await fleet.pulumi("preview");
    expect(await repair()).toMatchObject({ outcome: "refused", reasons: [text("p2p:repair;")] });
    await fleet.mustUp("--target", `**${VOTER}-*`);
    expect(await repair()).toMatchObject({
      outcome: "refused",
      reasons: [text("only some hosts")],
    });
    await fleet.mustUp();
    // --fetch knows the files by the digests that this up has recorded.
    const fetched = { taken: [], problem: null };
    expect(await repair("--fetch")).toMatchObject({ code: 0, repaired: [], told: [], fetched });
    expect((await fleet.pulumi("preview", "--expect-no-changes")).code).toBe(0);
  });

  it("adds nothing to the backend without work, and still notices a lock", async () => {
    const state = fleet.lab.directory.file("state/.pulumi");
    const files = () =>
      readdirSync(state, { recursive: true })
        .map(String)
        .filter((name) => name.includes(".json"))
        .sort();
    const before = files();
    expect(await repair()).toMatchObject({ code: 0, outcome: "done" });
    expect(files()).toEqual(before);
    const lock = join(state, "locks/organization/p2p/lab/other.json");
    const owner = { pid: 7, username: "ci", hostname: "runner", timestamp: new Date() };
    mkdirSync(dirname(lock), { recursive: true });
    writeFileSync(lock, JSON.stringify(owner));
    expect(await repair()).toMatchObject({ code: 3, outcome: "locked" });
    rmSync(lock);
  });

  it("only shows the repair in a dry run, and runs on the embedded engine", async () => {
    await stop();
    const planned = [{ hosts: [WORKER], state: "planned" }];
    expect(await repair("--dry-run")).toMatchObject({ code: 0, repaired: planned, told: [] });
    expect(await isRunning()).toBe(false);
    fleet.environment = { FLEET_PULUMI: "", PULUMI_ENGINE: "embedded" };
    expect(await repair()).toMatchObject({ code: 0, repaired: [{ state: "changed" }] });
    fleet.environment = {};
  });

  it("leaves a drained host alone", async () => {
    await must("drain", WORKER, "--yes", "--timeout", "0");
    await stop();
    expect(await repair()).toMatchObject({ code: 0, repaired: [], left: left("drained") });
    await must("drain", WORKER, "--yes", "--end");
  });

  it("is paused by a rollback until the next up", async () => {
    fleet.configure("p2p:env", { EXAMPLE: "1" });
    fleet.configure("p2p:allowQuorumLoss", true);
    await fleet.mustUp();
    await must("rollback", WORKER, "--yes");
    await must("repair", "--resume");
    expect(await repair()).toMatchObject({ code: 3, reasons: [text("fleet rollback ran at")] });
    await fleet.lab.inside(VOTER, ["rm", "/opt/ringrift-p2p/repair/rollback.json"]);
    await fleet.lab.inside(WORKER, ["rm", "/opt/ringrift-p2p/repair/rollback.json"]);
    // Without the record, one worker's report pauses no pass. That worker is left alone, as its operator wants.
    expect(await repair()).toMatchObject({ code: 0, repaired: [], left: left("no rollback") });
    await fleet.mustUp();
    expect(await repair()).toMatchObject({ code: 0, outcome: "done" });
  });

  it("does not go on with an up that was interrupted", async () => {
    const started = await fleet.startedAt(WORKER);
    fleet.configure("p2p:env", { EXAMPLE: "2" });
    const run = fleet.up();
    await until(async () => (await fleet.startedAt(WORKER)) !== started, 600_000);
    for (const pid of processesOf(fleet.lab.record.id, "engine")) process.kill(pid, "SIGINT");
    expect((await run).code).not.toBe(0);
    expect(await repair()).toMatchObject({ outcome: "refused", reasons: [text("p2p:env")] });
  });

  it("deletes nothing that a failed up has left", async () => {
    // Without a host key it is never dialled.
    const entry = { ssh_host: "10.77.0.13", ringrift_path: "/srv/r", status: "ready" };
    fleet.edit(["hosts", "h3"], { ...entry, p2p_enabled: true });
    await fleet.mustUp();
    fleet.edit(["hosts", "h3"], undefined);
    fleet.edit(["hosts", "h4"], { ...entry, p2p_enabled: true });
    fleet.configure("p2p:policy", { maxUnreachable: "50%" });
    await fleet.lab.inside(WORKER, ["systemctl", "stop", "ssh"]);
    expect((await fleet.up()).code).not.toBe(0);
    await fleet.lab.inside(WORKER, ["systemctl", "start", "ssh"]);
    expect((await repair()).reasons).toEqual([text("only fleet up deletes h3-")]);
    expect((await fleet.resources()).map(({ urn }) => urn)).toContainEqual(text("h3-activate"));
    fleet.edit(["hosts", "h4"], undefined);
    fleet.configure("p2p:policy", { maxUnreachable: 1 });
    await fleet.mustUp();
  });

  it("does not trust a changed host key", async () => {
    const inventory = fleet.read();
    await stop();
    const renew = "rm /etc/ssh/ssh_host_*; ssh-keygen -A; systemctl restart ssh";
    expect((await fleet.lab.inside(WORKER, ["sh", "-c", renew])).code).toBe(0);
    expect(await repair()).toMatchObject({
      code: 1,
      repaired: [],
      left: [{ hosts: [WORKER], state: "untrusted" }],
      told: [text(`left ${WORKER}`)],
    });
    expect([await isRunning(), fleet.read()]).toEqual([false, inventory]);
  });
});
