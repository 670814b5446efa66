import { execFileSync } from "node:child_process";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { saveState } from "../../cli/upgrade/saveState";
import { summarizePreview } from "../../cli/upgrade/summary";
import { commandsToRun } from "../docs/commandsToRun";
import { fleet } from "./run";

const SDK = "@pulumi/pulumi";
const GIT = "git+https://example.com/p2p-fleet.git";
const STATE = JSON.stringify({
  deployment: {
    resources: [
      { type: "p2p:components:Fleet", outputs: { writtenBy: { version: "0.1.9", format: 6 } } },
    ],
  },
});
const urn = (type: string, name: string) =>
  `urn:pulumi:prod::p2p::p2p:components:Fleet$${type}::${name}`;

describe("the summary of a preview", () => {
  const hosts = Array.from({ length: 300 }, (_, number) => `h${number}`);
  const summary = (preview: object) => summarizePreview(JSON.stringify(preview));

  it("counts updates, and leaves messages about hosts to the recap", () => {
    const warning = { severity: "warning", message: "warning: p2p:probe is off\n" };
    expect(
      summary({
        steps: hosts.map((host) => ({ op: "update", urn: urn("command:remote:Command", host) })),
        diagnostics: [
          { severity: "info", message: "probed 300 hosts" },
          warning,
          warning,
          ...hosts.map((host) => ({
            ...warning,
            message: host,
            urn: urn("p2p:components:P2pHost", host),
          })),
          { severity: "error", message: "error: p2p:paths: expected a mapping" },
        ],
        changeSummary: { update: 300, same: 4 },
      }),
    ).toEqual([
      "Resources: 300 to update, 4 unchanged",
      "warning: p2p:probe is off",
      "error: p2p:paths: expected a mapping",
    ]);
  });

  it("names what would be deleted, in a few lines", () => {
    const type = "cloudflare:index/dnsRecord:DnsRecord";
    const steps = ["p2p:components:P2pHost$command:remote:Command", type].flatMap((one) =>
      hosts.map((host) => ({ op: "delete", urn: urn(one, host) })),
    );
    const lines = summary({ steps });
    expect([lines?.length, lines?.[0], lines?.at(-1)]).toEqual([
      9,
      "  delete DnsRecord h0",
      "  and 592 more",
    ]);
  });
});

describe("fleet upgrade", () => {
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), "upgrade-"))));
  afterEach(() => rmSync(folder, { recursive: true }));

  const write = (path: string, text: string, mode = 0o644) => {
    mkdirSync(join(folder, path, ".."), { recursive: true });
    writeFileSync(join(folder, path), text, { mode });
  };
  /** A project whose installed version uses one SDK version, and whose next version uses another. */
  const project = (dependency: string) => {
    write(
      "package.json",
      JSON.stringify({ dependencies: { [SDK]: "3.1.0", "p2p-fleet": dependency } }),
    );
    const next = { version: "0.2.0", dependencies: { [SDK]: "3.2.0" } };
    write("node_modules/p2p-fleet/package.json", JSON.stringify(next));
    write("node_modules/p2p-fleet/bin/fleet.js", "console.log(process.argv.slice(2).join(' '));");
    write("state.json", STATE);
    write(
      "bin/pulumi",
      `#!/bin/sh\necho "$@" > ${folder}/pulumi.txt\ncat ${folder}/state.json\n`,
      0o755,
    );
  };
  /** Uses a fake npm that only records its arguments. */
  const upgrade = (args: readonly string[] = [], exitCode = 0) => {
    write("bin/npm", `#!/bin/sh\necho "$@" >> npm.txt\nexit ${exitCode}\n`, 0o755);
    const env = {
      PATH: `${join(folder, "bin")}:${process.env["PATH"]}`,
      FLEET_PULUMI: join(folder, "bin/pulumi"),
    };
    return fleet(["upgrade", ...args], "", folder, env);
  };
  const asked = () => readFileSync(join(folder, "npm.txt"), "utf8");

  it("installs the named package with its SDK, and previews with that version", () => {
    project("file:../p2p-fleet-0.1.0.tgz");
    const { code, stdout, stderr } = upgrade([
      "../p2p-fleet-0.2.0.tgz",
      "--stack",
      "prod",
      "--diff",
    ]);
    expect({ code, stdout }).toEqual({ code: 0, stdout: "preview --diff --stack prod\n" });
    expect(stderr).toContain("p2p-fleet 0.2.0 is installed");
    expect(asked()).toBe(`install ../p2p-fleet-0.2.0.tgz\ninstall --save-exact ${SDK}@3.2.0\n`);
  });

  it.each([
    ["3.10.0", ""],
    ["3.1.0", `install --save-exact ${SDK}@3.2.0\n`],
  ])("replaces the team's SDK %s only if the package needs a newer one", (version, added) => {
    project(GIT);
    const next = { version: "0.6.0", dependencies: { [SDK]: "^3.2.0" } };
    write("node_modules/p2p-fleet/package.json", JSON.stringify(next));
    write(`node_modules/${SDK}/package.json`, JSON.stringify({ version }));
    upgrade(["next.tgz"]);
    expect(asked()).toBe(`install next.tgz\n${added}`);
  });

  it("prints a summary and the recap, and exits like the preview", () => {
    project(GIT);
    const preview = JSON.stringify({ changeSummary: { update: 3 } });
    const script = `console.log('${preview}'); console.error("Fleet: red"); process.exitCode = 5;`;
    write("node_modules/p2p-fleet/bin/fleet.js", script);
    expect(upgrade()).toMatchObject({ code: 5, stdout: "Resources: 3 to update\nFleet: red\n" });
  });

  it("keeps the plan's restarts in the summary, and leaves its values to the whole preview", () => {
    project(GIT);
    const restarts = "Plan: 1 host to change.\nRestarts:\n  h1: restart\n";
    const text = `${restarts}Changed values:\n  h1:\n    /opt/a.py: new content\nFleet: green`;
    const script = `console.log('{"changeSummary":{}}'); console.error(${JSON.stringify(text)});`;
    write("node_modules/p2p-fleet/bin/fleet.js", script);
    expect(upgrade().stdout).toBe(`${restarts}Fleet: green\n`);
  });

  it("saves the state where only its owner reads it, and git does not see it", () => {
    project(GIT);
    const { stderr } = upgrade(["--stack", "team/prod"]);
    const [file = ""] = /saved-states\/prod-\d{8}T\d{6}Z-0\.1\.9\.json/.exec(stderr) ?? [];
    expect(readFileSync(join(folder, file), "utf8")).toBe(STATE);
    expect(readFileSync(join(folder, "pulumi.txt"), "utf8")).toBe(
      "stack export --stack team/prod\n",
    );
    const modes = ["saved-states", file].map((path) => statSync(join(folder, path)).mode & 0o777);
    expect(modes).toEqual([0o700, 0o600]);
    const added = execFileSync("sh", ["-c", "git init -q && git add -nA"], { cwd: folder });
    expect(added.toString()).toContain("package.json");
    expect(added.toString()).not.toContain("saved-states");
  });

  it("overwrites no earlier save, even of the same second", () => {
    project(GIT);
    jest.replaceProperty(process, "env", {
      ...process.env,
      FLEET_PULUMI: join(folder, "bin/pulumi"),
    });
    const now = new Date();
    const first = saveState(folder, "prod", now);
    write("state.json", `${STATE}\n`);
    const second = saveState(folder, "prod", now);
    jest.restoreAllMocks();
    const texts = [first, second].map((file) => readFileSync(join(folder, file), "utf8"));
    expect(texts).toEqual([STATE, `${STATE}\n`]);
  });

  it.each([
    [
      "bin/pulumi",
      "#!/bin/sh\necho 'error: no stack named prod' >&2; exit 255",
      "no stack named prod",
    ],
    ["state.json", "{}", "the stack's state cannot be read"],
    ["saved-states", "a file", "EEXIST"],
  ])("ends with a warning if it could not save the state (%s)", (path, text, why) => {
    project(GIT);
    write(path, text);
    const { code, stderr } = upgrade();
    expect([code, stderr]).toEqual([0, expect.stringMatching(`is NOT saved: .*${why}`)]);
    expect(readdirSync(folder, { recursive: true }).join()).not.toContain("saved-states/");
  });

  it("uses pnpm in a project with its lock file", () => {
    project(GIT);
    write("pnpm-lock.yaml", "");
    write("pnpm-workspace.yaml", "savePrefix: ''");
    // pnpm 12 installs, and then fails for the dependencies' install scripts.
    const strict = "grep -qx 'strictDepBuilds: false' pnpm-workspace.yaml";
    write("bin/pnpm", `#!/bin/sh\necho "pnpm $@" >> npm.txt\n${strict}\n`, 0o755);
    expect(upgrade().code).toBe(0);
    expect(asked()).toBe(`pnpm add ${GIT}\npnpm add --save-exact ${SDK}@3.2.0\n`);
  });

  it("finds the newest version in a repository", () => {
    project(GIT);
    expect(upgrade()).toMatchObject({ code: 0, stdout: "preview --json\n" });
    expect(asked()).toContain(`install ${GIT}\n`);
  });

  it("accepts the documented commands", () => {
    project(GIT);
    for (const [, , ...words] of commandsToRun("fleet", "upgrade"))
      expect([words, upgrade(words).code]).toEqual([words, 0]);
  });

  it("exits with npm's exit code when the installation fails", () => {
    project(GIT);
    expect(upgrade([], 7)).toMatchObject({ code: 7, stdout: "" });
  });

  it("names what is missing", () => {
    expect(upgrade().stderr).toContain("no package.json here names p2p-fleet");
    project("file:../p2p-fleet-0.1.0.tgz");
    const { code, stderr } = upgrade();
    expect(code).toBe(2);
    expect(stderr).toContain("comes from file:../p2p-fleet-0.1.0.tgz\n  name the newer one");
  });
});
