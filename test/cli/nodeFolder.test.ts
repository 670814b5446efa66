/** The folder of a self-managed node, from the program's outputs to the disk, and commands that would log in to it. */

import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { chooseHosts } from "../../cli/shared/remote/choose";
import { findTargets } from "../../cli/shared/remote/target";
import { HostSelection } from "../../cli/shared/restarts/hostSelection";
import { writeNodeFolder } from "../../cli/shared/stack/nodeFolder";
import { showHistory } from "../../cli/status/history";
import { convergeFleet } from "../../components/fleet/converge/converge";
import { readConfig } from "../../components/fleet/resources/config";
import { textOf } from "../../components/fleet/resources/secretText";
import { FEATURES } from "../../components/program/features";
import { type CheckedInventory } from "../../hosts/checkedInventory";
import { loadInventory } from "../../hosts/inventory";
import { type FleetPlan } from "../../hosts/plan/types";
import { mistakesIn } from "../applesShell";
import { quietly, startStrictMocks } from "../components/mocks";

const SECRET = "5e".repeat(32);
const INVENTORY = `p2p_voters: [studio, box, h2]
hosts:
  studio: {p2p_managed: false, p2p_enabled: true, role: coordinator, p2p_public_host: 192.0.2.1, ringrift_path: /Users/team/ai-service}
  box: {p2p_managed: false, p2p_enabled: true, p2p_public_host: 192.0.2.3, ringrift_path: /srv/ai-service}
  h2: {ssh_host: 192.0.2.2, p2p_enabled: true, ringrift_path: /srv/ai-service}
`;

const folder = fs.mkdtempSync(join(tmpdir(), "node-folder-"));
const file = join(folder, "hosts.yaml");
const from = join(folder, "outputs.json");
let said: jest.SpyInstance;

beforeAll(() => fs.writeFileSync(file, INVENTORY));
beforeEach(() => (said = jest.spyOn(process.stderr, "write").mockReturnValue(true)));
afterAll(() => fs.rmSync(folder, { recursive: true }));
quietly();

async function preview(lastOutputs: Record<string, unknown> = {}) {
  const settings = {
    inventory: file,
    probe: "off",
    identitySecret: SECRET,
  };
  pulumi.runtime.setAllConfig(
    Object.fromEntries(Object.entries(settings).map(([key, value]) => [`p2p:${key}`, value])),
    ["p2p:identitySecret"],
  );
  const registered = await startStrictMocks(
    (_type, name, inputs) => ({ id: `${name}-id`, state: { ...inputs, outputs: {} } }),
    true,
  );
  const config = readConfig();
  const scope = { ...config.scope, lastOutputs };
  const { nodeFolders, ...plain } = await convergeFleet({ ...config, scope }, FEATURES);
  const secret = nodeFolders as pulumi.Output<Record<string, string>>;
  const folders = JSON.parse(await textOf(secret.apply((all) => JSON.stringify(all)))) as object;
  await pulumi.runtime.disconnect();
  return { plain, folders, registered, isSecret: await pulumi.isSecret(secret) };
}

function write(host: string, name = host): string {
  return writeNodeFolder({ host, from, out: join(folder, name) }).trim();
}

describe("a node's folder", () => {
  it("is a secret output that is the same in the next run, and its host has no resources", async () => {
    const { plain, folders, registered, isSecret } = await preview();
    expect(isSecret).toBe(true);
    expect(JSON.stringify(plain)).not.toContain(SECRET);
    expect(registered.filter(({ name }) => /^(studio|box)/.test(name))).toEqual([]);
    expect((await preview({ identity: plain.identity })).folders).toEqual(folders);
    fs.writeFileSync(from, JSON.stringify({ ...plain, nodeFolders: folders }));
  });

  it("has launchd jobs that plistlib reads, and none that needs /proc", () => {
    const path = write("studio");
    const script = `import glob, json, plistlib
print(json.dumps({name: plistlib.load(open(name, "rb")) for name in sorted(glob.glob("*"))}))`;
    const cwd = join(path, "services");
    const jobs = JSON.parse(execFileSync("python3", ["-c", script], { cwd }).toString()) as object;
    const job = (name: string, UserName: string, run: string) => ({
      [`com.ringrift.p2p-${name}.plist`]: expect.objectContaining({
        Label: `com.ringrift.p2p-${name}`,
        ProgramArguments: [`/opt/ringrift-p2p/${run}/run`],
        UserName,
        KeepAlive: true,
        ProcessType: "Interactive",
      }) as unknown,
    });
    expect(jobs).toEqual({
      ...job("node", "team", "current"),
      ...job("forwarder", "team", "services/forwarder"),
      ...job("copier", "team", "services/copier"),
      ...job("upkeep", "root", "services/upkeep"),
      ...job("loopback", "root", "services/loopback"),
    });
    expect(fs.existsSync(join(path, "files/opt/ringrift-p2p/watchdog.py"))).toBe(false);
  });

  it("has units, the daemon's inventory, the ssh for models, and private secrets", () => {
    const path = write("box");
    const modeOf = (name: string) => (fs.statSync(join(path, name)).mode & 0o777).toString(8);
    const wanted = [
      "services/ringrift-p2p-node.service",
      "services/ringrift-p2p-forwarder.service",
      "files/srv/ai-service/config/distributed_hosts.yaml",
      "files/opt/ringrift-p2p/paths/bin/ssh",
      "files/opt/ringrift-p2p/paths/copier.py",
    ];
    expect(wanted.map(modeOf)).toEqual(["644", "644", "644", "644", "644"]);
    const secrets = fs.readdirSync(join(path, "secrets/etc/ringrift"));
    const modes = secrets.map((name) => modeOf(`secrets/etc/ringrift/${name}`));
    expect(new Set([...modes, modeOf("node.json")])).toEqual(new Set(["600"]));
    expect([modeOf("."), modeOf("install.sh"), secrets.length > 0]).toEqual(["700", "755", true]);
  });

  it("replaces an earlier folder, and leaves other files and other folders alone", () => {
    const path = write("studio", "again");
    fs.writeFileSync(join(path, "notes"), "mine");
    write("box", "again");
    expect(fs.readdirSync(join(path, "services")).join()).not.toContain("plist");
    expect(fs.readFileSync(join(path, "notes"), "utf8")).toBe("mine");
    expect(() => write("box", ".")).toThrow("is no node's folder");
  });

  it("does not exist for a managed host, or in outputs without their secrets", () => {
    expect(() => write("h2")).toThrow('no folder for "h2"');
    const hidden = join(folder, "hidden.json");
    const outputs = JSON.parse(fs.readFileSync(from, "utf8")) as object;
    fs.writeFileSync(hidden, JSON.stringify({ ...outputs, nodeFolders: "[secret]" }));
    expect(() => writeNodeFolder({ host: "box", from: hidden })).toThrow("hide their secrets");
  });

  it("has only shell texts that the sh of macOS can parse", () => {
    const script = `import json, node_folder, pwd, shell_texts
pwd.getpwnam = lambda name: pwd.getpwuid(0)
print(json.dumps(list(shell_texts.find(node_folder.NodeFolder("..")))))`;
    const env = { ...process.env, PYTHONPATH: join(__dirname, "../../payload") };
    const cwd = join(write("studio"), "installer");
    const texts = JSON.parse(String(execFileSync("python3", ["-Bc", script], { cwd, env }))) as [
      string,
      string,
    ][];
    expect(texts.map(([name]) => name).join()).toMatch(/stage.*launcher.*forwarder.*loopback\.sh/);
    expect(texts.flatMap(([, text]) => mistakesIn(text))).toEqual([]);
  });

  it("passes the installer's checks of a folder and a machine", () => {
    const env = { ...process.env, NODE_FOLDER: write("studio") };
    const cwd = join(__dirname, "../payload/install");
    const { stderr } = spawnSync("python3", ["-B", "installer_checks.py"], { cwd, env });
    expect(stderr.toString()).toMatch(/\nOK\n$/);
  });
});

describe("commands that log in", () => {
  const { fleet, plan } = loadInventory(INVENTORY, file) as {
    fleet: CheckedInventory;
    plan: FleetPlan;
  };
  const namesOf = (hosts: readonly { name: string }[] = []) => hosts.map(({ name }) => name);

  it.each<[string, (patterns: string[]) => readonly { name: string }[] | undefined]>([
    ["exec, logs and ssh", (patterns) => findTargets(patterns, { file })?.hosts],
    ["restart, rollback and drain", (patterns) => HostSelection.open(patterns, { file })?.chosen],
    ["trust", ([name = ""]) => chooseHosts(name === "*" ? [] : [name], name === "*", fleet, plan)],
  ])("%s refuse its name, and say that a pattern leaves it out", (_, choose) => {
    expect(() => choose(["studio"])).toThrow("studio is self-managed");
    expect(namesOf(choose(["*"]))).toEqual(["h2"]);
    expect(said).toHaveBeenCalledWith(expect.stringMatching(/^left out: studio is self-managed/));
  });

  it("status --history refuses it", async () => {
    const shown = showHistory("studio", { file, days: 1, json: false });
    await expect(shown).rejects.toThrow("studio is self-managed");
  });
});
