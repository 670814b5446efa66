import { isAscii } from "node:buffer";
import { spawn, spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { credentials } from "@grpc/grpc-js";
import { AnalyzerClient } from "@pulumi/pulumi/proto/analyzer_grpc_pb";
import { type AnalyzerInfo } from "@pulumi/pulumi/proto/analyzer_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import type program from "../../bin/program";
import { firstInventory } from "../../cli/init/inventory";
import type ownProgram from "../../index";
import { dependencyFolder } from "../../lab/fleet/program";
import { run } from "../../lab/fleet/run";
import { linksOf } from "../docs/pages";
import { installed, installPackage } from "./installed";

const root = join(__dirname, "..", "..");

const INVENTORY = `p2p_voters: [a]
hosts:
  a: { ssh_host: 192.0.2.1, ringrift_path: /srv/ai-service, p2p_enabled: true, role: coordinator }
`;

const TYPED = `import * as pulumi from "@pulumi/pulumi";
import { Fleet, type FleetArgs } from "p2p-fleet";
const args: FleetArgs = {
  ...Fleet.stackSettings(),
  inventory: { hosts: { a: { ssh_host: pulumi.output("192.0.2.1") } } },
  policy: { maxUnreachable: "25%" },
  rollout: { soakSeconds: pulumi.output(5) },
  clusterToken: pulumi.secret("token"),
};
const fleet = new Fleet("a", args, { protect: true });
export const peers: pulumi.Output<readonly string[]> = fleet.peers;
export const keys: pulumi.Output<Record<string, string> | undefined> = fleet.startKeys;
export const parent: pulumi.Resource = fleet;
// @ts-expect-error: a number
new Fleet("b", { maxParallel: "many" });
// @ts-expect-error: no such key
new Fleet("c", { rollout: { soak: 1 } });
`;

describe("the installed package", () => {
  const folder = mkdtempSync(join(tmpdir(), "installed-"));
  let files: string[];
  beforeAll(() => {
    files = installPackage(folder);
    writeFileSync(join(folder, "hosts.yaml"), INVENTORY);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it("has no tests, and no sources that need compiling", () => {
    expect(files.filter((path) => /(^|\/)tests?\/|_test\.go$|\.test\./.test(path))).toEqual([]);
    expect(files.filter((path) => /(?<!\.d)\.ts$/.test(path))).toEqual([]);
    expect(files).toEqual(expect.arrayContaining(["bin/program.d.ts", "bin/settings.d.ts"]));
  });

  it("lists its bundled libraries with their versions and licences", () => {
    const read = (...path: string[]) => JSON.parse(readFileSync(join(...path), "utf8"));
    const { components } = read(folder, "node_modules/p2p-fleet/dist/bundle/bom.cdx.json");
    const { devDependencies } = read(root, "package.json");
    for (const name of ["commander", "@peculiar/asn1-x509"])
      expect(components).toContainEqual(
        expect.objectContaining({ name, version: devDependencies[name] }),
      );
    for (const { name, licenses } of components)
      expect([name, licenses]).toEqual([name, [{ expression: expect.stringMatching(/\w/) }]]);
  });

  it("has every file that its pages link to", () => {
    const links = files
      .filter((path) => path.endsWith(".md"))
      .flatMap((page) =>
        linksOf(page).map((link) => ({ page, target: link.replace(/\/?(#.*)?$/, "") })),
      );
    const isPacked = (target: string) => files.some((path) => `${path}/`.startsWith(`${target}/`));
    expect(links.length).toBeGreaterThan(100);
    expect(links.filter(({ target }) => !isPacked(target))).toEqual([]);
  });

  it("has a compiled version of every program that it starts", () => {
    const folders = ["bin", "cli", "lab", "policy"];
    const call = '(bundle|bundled|bundlePath)\\("[^"]+"';
    // The tour and its simulated hosts run only in a checkout.
    const unpacked = ["--exclude-dir=tour", "--exclude-dir=simulation"];
    const found = spawnSync("grep", ["-rhoE", ...unpacked, call, ...folders], {
      cwd: root,
      encoding: "utf8",
    });
    const entries = [...found.stdout.matchAll(/"(.+)\.ts"/g)].map(([, entry = ""]) => entry);
    expect(entries).toContain("cli/main");
    expect(files).toEqual(
      expect.arrayContaining(entries.map((e) => `dist/bundle/${e.replaceAll("/", "-")}.js`)),
    );
  });

  it("has only ASCII in what it loads, which takes half the memory of other text", () => {
    const bundles = files.filter((path) => /^dist\/bundle\/.*\.js$/.test(path));
    expect(bundles.length).toBeGreaterThan(5);
    const others = bundles.filter(
      (path) => !isAscii(readFileSync(join(folder, "node_modules/p2p-fleet", path))),
    );
    expect(others).toEqual([]);
  });

  it("completes host names, and has the schema that a new inventory names", async () => {
    const words = ["complete", "--", "why", "--file", "hosts.yaml", ""];
    expect((await installed(folder, "bin/fleet.js", words)).stdout).toBe("a\t\n:4\n");
    const path = /^# yaml-language-server: \$schema=(.+)\n/.exec(firstInventory([]).text)?.[1];
    expect(JSON.parse(readFileSync(join(folder, path ?? ""), "utf8"))).toHaveProperty("$schema");
  });

  it("checks and plans an inventory", async () => {
    const check = await installed(folder, "bin/fleet.js", ["check", "hosts.yaml"]);
    expect(check).toMatchObject({ code: 0 });
    const plan = await installed(folder, "bin/fleet.js", ["plan", "--json", "hosts.yaml"]);
    expect(JSON.parse(plan.stdout)).toMatchObject({ hosts: { a: { action: "deploy" } } });
  });

  it("asks for the Pulumi CLI when there is none, and never uses the lab's engine", async () => {
    const path = [join(process.execPath, ".."), "/usr/bin", "/bin"].join(":");
    const env = { PATH: path, PULUMI_ENGINE: undefined, FLEET_PULUMI: undefined };
    const up = await installed(folder, "bin/fleet.js", ["up", "--stack", "prod", "--yes"], env);
    expect(up.stderr).toContain("there is no Pulumi CLI on PATH");
    expect(up.code).toBe(2);
  });

  it("is a module that can be loaded by require, with its types", async () => {
    const script = 'process.stdout.write(typeof require("p2p-fleet"))';
    expect(await run([process.execPath, "-e", script], { cwd: folder })).toMatchObject({
      stdout: "function",
      stderr: "",
    });
    // Checked by the compiler: the declared type matches the program's outputs.
    const declared = (own: Awaited<ReturnType<typeof ownProgram>>): program.FleetOutputs => own;
    expect(declared).toBeDefined();
  });

  it("exports the component to ES modules too, and changes nothing in the process", async () => {
    const script = `const listeners = process.listenerCount("exit");
      const { Fleet } = await import("p2p-fleet");
      process.stdout.write([typeof Fleet, process.listenerCount("exit") - listeners].join(" "));`;
    const sdk = ["--require", "@pulumi/pulumi"];
    const argv = [process.execPath, ...sdk, "--input-type=module", "-e", script];
    expect(await run(argv, { cwd: folder })).toMatchObject({ stdout: "function 0", stderr: "" });
  });

  it("has types that accept a program with the component, and refuse wrong arguments", async () => {
    writeFileSync(join(folder, "typed.ts"), TYPED);
    const tsc = [process.execPath, join(root, "node_modules/typescript/bin/tsc"), "typed.ts"];
    const options = "--noEmit --strict --skipLibCheck --target es2022 --module commonjs".split(" ");
    expect(await run([...tsc, ...options], { cwd: folder })).toMatchObject({ stdout: "", code: 0 });
  });

  it("finds the Pulumi SDK for a lab's project, in its own folder or the parent project", () => {
    for (const place of [root, join(folder, "node_modules", "p2p-fleet")])
      expect(existsSync(join(dependencyFolder(place), "@pulumi/pulumi/cmd/run"))).toBe(true);
  });

  it("has a policy pack that Pulumi's own runner loads", async () => {
    const runner = join(folder, "node_modules/@pulumi/pulumi/cmd/run-policy-pack");
    const pack = join(folder, "node_modules/p2p-fleet/policy");
    const child = spawn(process.execPath, [runner, "127.0.0.1:1", pack], { cwd: folder });
    try {
      let printed = "";
      // The first line of output is its port.
      for await (const text of child.stdout) if ((printed += String(text)).includes("\n")) break;
      const client = new AnalyzerClient(
        `127.0.0.1:${printed.trim()}`,
        credentials.createInsecure(),
      );
      const info = await new Promise<AnalyzerInfo>((resolve, reject) =>
        client.getAnalyzerInfo(new Empty(), (error, answer) =>
          error ? reject(error) : resolve(answer as AnalyzerInfo),
        ),
      );
      client.close();
      expect(info.getName()).toBe("p2p-fleet");
      expect(info.getPoliciesList()).toHaveLength(8);
    } finally {
      child.kill();
    }
  });

  it.each([
    ["the program of fleet init", "index.js"],
    ["the package itself as main", "node_modules/p2p-fleet"],
  ])("%s reads the team's inventory, and lists only the names of long outputs", async (_, main) => {
    const team = join(folder, "team");
    const init = await installed(folder, "bin/fleet.js", ["init", "team", "--yes"]);
    expect(init).toMatchObject({ code: 0, stderr: "" });
    symlinkSync(join(folder, "node_modules"), join(team, "node_modules"));
    edit(join(team, "Pulumi.yaml"), "main: index.js", `main: ${main}`);
    // The example's address is unreachable.
    const settings = 'p2p:probe: "off"\n  p2p:policy: { maxUnreachable: "100%" }';
    edit(join(team, "Pulumi.prod.yaml"), '# p2p:probe: "on"', settings);
    mkdirSync(join(team, "state"));
    const env = {
      PULUMI_ENGINE: "embedded",
      PULUMI_BACKEND_URL: `file://${join(team, "state")}`,
      PULUMI_CONFIG_PASSPHRASE: "passphrase of a test",
    };
    const pulumi = (...args: string[]) =>
      installed(team, "lab/bin/pulumi", [...args, "--stack", "prod", "--non-interactive"], env);
    expect(await pulumi("stack", "init")).toMatchObject({ code: 0 });
    await pulumi("config", "set", "--secret", "p2p:identitySecret", "i".repeat(64));
    const first = await pulumi("up", "--yes", "--skip-preview");
    // The first run prints new resources in full.
    const second = await pulumi("up", "--yes", "--skip-preview");
    rmSync(team, { recursive: true });
    expect(first).toMatchObject({ code: 0 });
    expect(first.stdout).toContain("p2p:probe is off");
    expect(second.stdout).toMatch(/^ {2}~ hosts +\(hidden\)$/m);
  });
});

function edit(file: string, before: string, after: string): void {
  const text = readFileSync(file, "utf8");
  expect(text).toContain(before);
  writeFileSync(file, text.replace(before, after));
}
