import { execFileSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { dependencyFor, projectAround, whyNotInCi } from "../../cli/init/dependency";
import { firstInventory } from "../../cli/init/inventory";
import { nextCommands } from "../../cli/init/next";
import { findSource } from "../../cli/init/source";
import { RINGRIFT_PACKAGES } from "../../components/ringrift/packages";
import { loadInventory } from "../../hosts/inventory";
import { dependencies } from "../../package.json";
import { fleet } from "./inProcess";
import { Vendors } from "./vendorServer";

const FILES = [
  "package.json",
  "Pulumi.yaml",
  "index.js",
  "Pulumi.prod.yaml",
  "distributed_hosts.yaml",
  ".gitignore",
  ".github/workflows/fleet.yml",
  ".github/actions/fleet/action.yml",
];

const SECRETS = "npx fleet secrets --create-stack --stack prod";

describe("fleet init", () => {
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(realpathSync(tmpdir()), "init-"))));
  afterEach(() => rmSync(folder, { recursive: true }));
  const init = (...args: string[]) => fleet(["init", ...args], "", folder);
  const read = (path: string) => readFileSync(join(folder, path), "utf8");

  it("gives a stack beside another fleet an ID and an inventory, unless it takes the first one over", async () => {
    writeFileSync(join(folder, "Pulumi.dev.yaml"), "config: { other:region: north }\n");
    await init("--yes");
    await init("--yes", "--stack", "staging");
    expect(parse(read("Pulumi.staging.yaml")).config).toMatchObject({
      "p2p:fleetId": "staging",
      "p2p:inventory": "distributed_hosts.staging.yaml",
    });
    expect((await init("--yes", "--stack", "staging")).stdout).toContain(
      "distributed_hosts.staging.yaml",
    );
    expect((await init("--yes", "--stack", "live", "--takeover")).code).toBe(0);
    expect(read("Pulumi.prod.yaml") + read("Pulumi.live.yaml")).not.toContain("fleetId");
  });

  it("turns on the tailnet and the tunnels for an inventory of empty hosts", async () => {
    const vendors = await Vendors.start();
    const network = ["--zone", "example.com", "--account", "a".repeat(32), "--no-takeover"];
    const mirror = ["--mirror", vendors.url("github")];
    writeFileSync(join(folder, "distributed_hosts.yaml"), "hosts: {}\n");
    // This mirror has no tailscale, so no program is pinned.
    const { code, stdout } = await init(...network, ...mirror, "--tailnet").finally(() =>
      vendors.close(),
    );
    expect([code, stdout.includes("--takeover")]).toEqual([0, false]);
    expect(stdout).toContain("  npx fleet pin tailscale cloudflared\n");
    expect(parse(read("Pulumi.prod.yaml")).config).toMatchObject({
      "p2p:ringrift": true,
      "p2p:cloudflare": { zone: "example.com", accountId: "a".repeat(32) },
    });
    expect((await init("--tailnet")).stderr).toContain("npx fleet pin tailscale turns");
  });

  it.each([
    [["--zone", "example.com"], "both --zone and --account"],
    [["--zone", "example.com", "--account", "ACCOUNT_ID"], "--account: expected"],
    [["--zone", "a b", "--account", "a".repeat(32)], "--zone: expected"],
    [["--mirror", "ftp:x"], "--mirror: expected"],
  ])("writes nothing with %j", async (words, message) => {
    expect([(await init(...words)).stderr, readdirSync(folder)]).toEqual([
      expect.stringContaining(message),
      [],
    ]);
  });

  it("writes a project that passes fleet check, with every setting at its default", async () => {
    const { code, stdout, stderr } = await init("team", "--json");
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    expect(JSON.parse(stdout)).toEqual({
      folder: join(folder, "team"),
      written: [...FILES, ".npmrc"],
      kept: [],
      next: ["cd team && npm install", SECRETS, "npx fleet trust --all", "npx fleet up"],
      identity: [SECRETS],
      ringrift: { loop: true },
      warnings: [expect.stringContaining("CI cannot install p2p-fleet: git+file://")],
    });
    const settings = read("team/Pulumi.prod.yaml");
    const uncommented = settings.replace(/^ {2}# (p2p:)/gm, "  $1");
    expect(uncommented.match(/^ {2}p2p:/gm)?.length).toBeGreaterThan(5);
    expect(settings.split("\n").length).toBeLessThan(49);
    expect(/^.*p2p:.*/m.exec(settings)?.[0]).toBe("  p2p:ringrift: true");
    for (const text of [settings, uncommented]) {
      writeFileSync(join(folder, "team", "Pulumi.prod.yaml"), text);
      const check = await fleet(["check", "--stack", "prod"], "", join(folder, "team"));
      expect(check).toMatchObject({ code: 0, stderr: "" });
      expect(check.stdout).toContain("1 host: 1 deploy");
    }
  });

  it("turns on RingRift's defaults with one setting, and says so", async () => {
    expect((await init()).stdout).toContain(
      "p2p:ringrift has turned on the training loop on the leader",
    );
    const { config } = parse(read("Pulumi.prod.yaml"), { version: "1.1" }) as { config: object };
    expect(config).toEqual({
      "p2p:inventory": "distributed_hosts.yaml",
      "p2p:ringrift": true,
    });
    const plan = await fleet(["plan", "--json"], "", folder);
    expect(JSON.parse(plan.stdout)).toMatchObject({ ringrift: { loop: true, evaluations: true } });
    expect((await init()).stdout).not.toContain("p2p:ringrift");
  });

  it("starts no loop beside a fleet whose inventory is there already", async () => {
    writeFileSync(join(folder, "distributed_hosts.yaml"), "hosts: {}\n");
    expect((await init()).stdout).toContain("The training loop is off");
    expect(parse(read("Pulumi.prod.yaml")).config).toEqual({
      "p2p:inventory": "distributed_hosts.yaml",
    });
  });

  it("points a kept inventory to --takeover, which sets its stage and keeps the rest of the file", async () => {
    expect(await init("--takeover")).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("inventory") as unknown,
    });
    writeFileSync(join(folder, "distributed_hosts.yaml"), "hosts: {}\n");
    expect((await init()).stdout).toMatch(
      /fleet init --takeover --stack prod\n {2}npx fleet secrets/,
    );
    const before = read("Pulumi.prod.yaml");
    expect((await init("--takeover")).stdout).toMatch(/npx fleet preview\n$/);
    expect(read("Pulumi.prod.yaml")).toBe(
      `${before}  p2p:takeover: true\n  p2p:inventoryCopy: whole\n  p2p:paths:\n    enabled: false\n  p2p:ringrift:\n    loop: false\n`,
    );
  });

  it("never changes an existing file, and names it", async () => {
    mkdirSync(join(folder, ".github"));
    const kept = { "package.json": '{"type":"module"}', "Pulumi.yaml": "", ".gitignore": "mine" };
    for (const [path, text] of Object.entries(kept)) writeFileSync(join(folder, path), text);
    const { code, stdout } = await init();
    expect(code).toBe(0);
    for (const [path, text] of Object.entries(kept)) {
      expect(read(path)).toBe(text);
      expect(stdout).toContain(`kept   ${path}\n`);
    }
    // In a project with `"type": "module"`, a CommonJS program needs the extension .cjs.
    expect(read("index.cjs")).toBe('module.exports = require("p2p-fleet");\n');
    expect((await init()).stdout).toContain("\nNext:\n");
    const second = await init("--json");
    expect(JSON.parse(second.stdout)).toMatchObject({ written: [] });
  });

  it.each([
    ["index.js", "index.js was there already"],
    ["Pulumi.yaml", "Pulumi.yaml was there already"],
  ])("warns if the folder's own %s would not start the fleet", async (path, warning) => {
    writeFileSync(join(folder, path), "");
    expect((await init()).stdout).toContain(`warning: ${warning}`);
  });

  it("names the project as --stack does, and p2p beside the file of an older stack", async () => {
    mkdirSync(join(folder, "old"));
    writeFileSync(join(folder, "old", "Pulumi.prod.yaml"), "config: {}\n");
    await init("old");
    await init("named", "--stack", "acme/training/prod");
    const projects = ["old", "named"].map((one): unknown => parse(read(`${one}/Pulumi.yaml`)));
    expect(projects).toMatchObject([{ name: "p2p" }, { name: "training" }]);
    expect(await init("named", "--stack", "acme/other/prod")).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("the project is training, not other"),
    });
  });

  it("imports the hosts from another tool's file", async () => {
    writeFileSync(join(folder, "hosts.ini"), "[gpu]\na ansible_host=192.0.2.7\nb\n");
    const made = await init("--from", "hosts.ini", "--stack", "test");
    expect(made).toMatchObject({ code: 0, stderr: "" });
    expect(made.stdout).toContain("a is to run the daemon, the others are switched off");
    expect(existsSync(join(folder, "Pulumi.test.yaml"))).toBe(true);
    expect(read(".github/workflows/fleet.yml")).toContain("--stack test");
    const { code, stdout } = await fleet(["check"], "", folder);
    expect(stdout).toContain("2 hosts: 1 deploy, 1 skip");
    expect(code).toBe(0);
  });

  it.each([
    [["--from", "empty.ini"], "cannot import empty.ini"],
    [["--from", "gone.ini"], "cannot read gone.ini"],
    [["--hosts", "gpu-*"], '--hosts: "gpu-*" matches no imported host'],
    [["--commit", "main"], "--commit needs --repository"],
    [["--repository", "nowhere"], "cannot read nowhere"],
    [["--repository", "https://me:planted@example.com/r.git"], "has a login"],
    [["--stack", "a b"], '--stack: expected letters, digits, . _ -, got "a b"'],
    [["--stack", "a/p2p/b/c"], "ORGANIZATION/PROJECT/NAME"],
  ])("writes nothing for wrong usage: %j", async (args, message) => {
    writeFileSync(join(folder, "empty.ini"), "[gpu]\n");
    const { code, stderr } = await init(...args);
    expect(code).toBe(2);
    expect(stderr).toContain(message);
    expect(readdirSync(folder)).toEqual(["empty.ini"]);
  });

  it("finds the commit of a repository's head, branch and tag", async () => {
    const git = (...words: string[]) =>
      execFileSync("git", ["-c", "user.name=t", "-c", "user.email=t@example.com", ...words], {
        cwd: folder,
        encoding: "utf8",
      }).trim();
    git("init", "--quiet", "--initial-branch=main");
    git("commit", "--quiet", "--allow-empty", "-m", "first");
    git("tag", "-am", "v1", "v1");
    git("commit", "--quiet", "--allow-empty", "-m", "second");
    const [first, second] = [git("rev-parse", "HEAD~"), git("rev-parse", "HEAD")];
    expect([undefined, "main", "v1"].map((name) => findSource(folder, name)?.commit)).toEqual([
      second,
      second,
      first,
    ]);
    expect(() => findSource(folder, "v2")).toThrow('has no branch or tag "v2"');
    expect((await init("team", "--repository", "nowhere", "--commit", first)).code).toBe(0);
    expect(parse(read("team/Pulumi.prod.yaml"))).toMatchObject({
      config: { "p2p:source": { repository: "nowhere", commit: first } },
    });
  });

  it("writes the manual's packages only where it has the code and turns on the loop", async () => {
    const page = readFileSync(join(__dirname, "../../docs/operate/jobs.md"), "utf8");
    const manual = parse(/packages -->\s*```yaml\n([^`]*)/.exec(page)?.[1] ?? "") as object;
    const source = ["--repository", "nowhere", "--commit", "a".repeat(40)];
    const written = async (name: string, ...words: string[]): Promise<object> => {
      await init(name, ...words);
      const { config } = parse(read(`${name}/Pulumi.prod.yaml`), { version: "1.1" });
      return { "p2p:requirements": config["p2p:requirements"] };
    };
    expect(manual).toEqual({ "p2p:requirements": RINGRIFT_PACKAGES });
    expect(await written("new", ...source)).toEqual(manual);
    expect(await written("no-code")).toEqual({});
    mkdirSync(join(folder, "running"));
    writeFileSync(join(folder, "running", "distributed_hosts.yaml"), "hosts: {}\n");
    expect(await written("running", ...source)).toEqual({});
    expect(RINGRIFT_PACKAGES.join(" ")).not.toMatch(/boto3|paramiko|pysyncobj|swim/);
  });

  it("has the package manager add the Pulumi SDK where only this package is installed", async () => {
    mkdirSync(join(folder, "node_modules", "p2p-fleet"), { recursive: true });
    writeFileSync(join(folder, "package.json"), '{"dependencies":{"p2p-fleet":"file:p.tgz"}}');
    writeFileSync(join(folder, "pnpm-lock.yaml"), "");
    const next = async (status: number, ...args: string[]) => {
      writeFileSync(join(folder, "pnpm"), `#!/bin/sh\necho "$@" >> calls; exit ${status}`, {
        mode: 0o755,
      });
      const { stdout } = await fleet(["init", "--json", ...args], "", folder, { PATH: folder });
      return (JSON.parse(stdout) as { next: string[] }).next[0];
    };
    const add = `add --save-exact @pulumi/pulumi@${dependencies["@pulumi/pulumi"].slice(1)}`;
    expect([await next(0, "--no-install"), await next(1), await next(0)]).toEqual([
      `pnpm ${add}`,
      `pnpm ${add}`,
      SECRETS,
    ]);
    expect(read("calls")).toBe(`${add}\n${add}\n`);
  });

  it("has check report a setting outside config:", async () => {
    await init();
    const text = `${read("Pulumi.prod.yaml")}p2p:limit: node-1\n`;
    writeFileSync(join(folder, "Pulumi.prod.yaml"), text);
    const { code, stdout } = await fleet(["check", "--json"], "", folder);
    expect(code).toBe(1);
    expect((JSON.parse(stdout) as { findings: object[] }).findings[0]).toMatchObject({
      severity: "error",
      code: "setting-outside-config",
      file: "Pulumi.prod.yaml",
      path: "p2p:limit",
      line: text.split("\n").length - 1,
    });
    expect((await fleet(["plan"], "", folder)).stderr).toContain("p2p:limit: is outside config:");
  });

  it("never overwrites an inventory", async () => {
    writeFileSync(join(folder, "distributed_hosts.yaml"), "hosts: {}\n");
    writeFileSync(join(folder, "hosts.ini"), "[gpu]\na\n");
    expect((await init("--from", "hosts.ini")).stderr).toContain("exists, and is not changed");
  });
});

describe("dependencyFor", () => {
  const project = { folder: "/work/a" };
  const root = "/work/a/node_modules/p2p-fleet";
  it.each([
    [undefined, "file:/work/a/node_modules/p2p-fleet"],
    ["git+https://example.com/p2p-fleet.git#v1", "git+https://example.com/p2p-fleet.git#v1"],
    ["file:../p2p-fleet-0.1.0.tgz", "file:../p2p-fleet-0.1.0.tgz"],
    ["file:vendor/p2p-fleet-0.1.0.tgz", "file:../a/vendor/p2p-fleet-0.1.0.tgz"],
    ["file:/opt/p2p-fleet-0.1.0.tgz", "file:/opt/p2p-fleet-0.1.0.tgz"],
  ])("%s becomes %s in a sibling folder", (dependency, expected) => {
    expect(dependencyFor({ root, project: { ...project, dependency } }, "/work/b")).toBe(expected);
  });

  it("is the repository URL for a checkout", () => {
    expect(dependencyFor({ root: "/src/fleet" }, "/work/b")).toBe("git+file:///src/fleet");
  });
});

describe("the first inventory", () => {
  const host = (name: string, ssh_host: string, more = {}) => ({ name, ssh_host, ...more });
  const three = (prefix: string) => [1, 2, 3].map((n) => host(`h${n}`, `${prefix}.${n}`));
  const forge = host("github.com", "github.com", { ssh_user: "git" });
  const behind = { ssh_jump: "bastion" };

  it.each([
    ["private addresses", three("10.0.0"), undefined, ["h1"], ["h1"]],
    ["all private ones", three("192.168.1"), "h*", ["h1", "h2", "h3"], ["h1", "h2", "h3"]],
    ["IPv6", [host("a", "fd00::1"), host("b", "fd00::2")], "*", ["a", "b"], ["a"]],
    ["tailnet addresses", three("100.64.0"), "h1,h2", ["h1", "h2"], ["h1"]],
    ["private and public", [host("a", "10.0.0.1"), host("b", "192.0.2.1")], "*", ["a", "b"], ["b"]],
    ["a forge first", [forge, ...three("192.0.2")], "*", ["h1", "h2", "h3"], ["h1", "h2", "h3"]],
    [
      "a container first",
      [host("vast-1", "ssh4.example.com"), host("a", "10.0.0.1")],
      undefined,
      ["a"],
      ["a"],
    ],
    ["loopback first", [host("vm", "127.0.0.1"), host("a", "10.0.0.1")], undefined, ["a"], ["a"]],
    ["an alias", [host("a", "10.0.0.1"), host("alias", "10.0.0.1")], "*", ["a"], ["a"]],
    [
      "an invalid name",
      [host("a b/c", "10.0.0.1"), host("a", "10.0.0.2")],
      undefined,
      ["a"],
      ["a"],
    ],
    ["names that YAML misreads", [host("no", "10.0.0.1")], undefined, ["no"], ["no"]],
    [
      "a bastion",
      [host("bastion", "192.0.2.1"), host("a", "a.internal", behind)],
      undefined,
      ["a"],
      ["a"],
    ],
    [
      "a node that is the others' jump host",
      three("10.0.0").map((one) => (one.name === "h1" ? one : { ...one, ssh_jump: "h1" })),
      "h*",
      ["h1", "h2", "h3"],
      ["h1", "h2", "h3"],
    ],
  ])("with %s has voters, a leader and no error", (_, imported, hosts, enabled, voters) => {
    const first = firstInventory(imported, { hosts });
    const { plan, findings } = loadInventory(first.text, "f");
    expect(findings.filter(({ severity }) => severity === "error")).toEqual([]);
    expect(first.enabled).toEqual(enabled);
    expect(plan?.voters.effective).toEqual(voters);
    expect(plan?.coordinator).not.toBeNull();
  });

  it("says so if no host can vote", () => {
    const { warnings } = firstInventory([host("vast-1", "ssh4.example.com")]);
    expect(warnings).toEqual([expect.stringContaining("there is no voter")]);
  });
});

describe("projectAround", () => {
  it.each([
    ["/a/node_modules/p2p-fleet", "/a"],
    ["/a/node_modules/.pnpm/p2p-fleet@file+p.tgz/node_modules/p2p-fleet", "/a"],
    ["/src/p2p-fleet", undefined],
  ])("%s is in %s", (root, folder) => expect(projectAround(root)).toBe(folder));
});

describe("whyNotInCi", () => {
  it.each([
    ["git+file:///src/fleet", "on this machine only"],
    ["file:../p.tgz", "on this machine only"],
    ["file:/work/a/p.tgz", "on this machine only"],
    ["link:../fleet", "on this machine only"],
    ["file:node_modules/p2p-fleet", "on this machine only"],
    ["file:vendor/p.tgz", "Commit vendor/p.tgz too"],
    ["git+ssh://git@example.com/fleet.git", "only with an SSH key"],
  ])("%s: %s", (spec, text) => expect(whyNotInCi(spec, "/work/a")).toContain(text));

  it.each(["git+https://example.com/f.git#v1", "https://example.com/p.tgz", "^0.1.0", "~0.1.0"])(
    "has nothing against %s",
    (spec) => expect(whyNotInCi(spec, "/work/a")).toBeUndefined(),
  );
});

describe("nextCommands", () => {
  it("begins with the first missing step", () => {
    const rest = [SECRETS, "npx fleet trust --all", "npx fleet up"];
    expect(nextCommands({ folder: "", stack: "prod", install: undefined })).toEqual(rest);
    expect(nextCommands({ folder: "my fleet", stack: "prod", install: "npm install x" })).toEqual([
      "cd 'my fleet' && npm install x",
      ...rest,
    ]);
  });
});
