/**
 * The generated workflow, from the packed package to a healthy host: its own steps, real npm and pnpm, the real CLI, a
 * lab and a mock GitHub. Every job installs all dependencies, so it runs only in the soak.
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { projectRoot } from "../../components/shared/projectRoot";
import { labEngine } from "../../lab/fleet/labEngine";
import { runChecked } from "../../lab/fleet/run";
import { type JobResult, type Repository, runWorkflow, type Trigger } from "../cli/actionsRunner";
import { GitHubServer } from "../cli/githubServer";
import { nextOutput } from "../nextOutput";
import { onLab } from "../onLab";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";

const INVENTORY = "distributed_hosts.yaml";

/** Runs in the lab's network, and passes connections on to the mock's Unix socket. */
const BRIDGE = `const net = require("net");
const server = net.createServer((client) => client.pipe(net.connect(process.argv[1])).pipe(client));
server.listen(0, "127.0.0.1", () => console.log(server.address().port));
process.stdin.on("end", () => process.exit()).resume();`;

onLab("the workflow on a lab", () => {
  const github = new GitHubServer();
  const cleanUp: (() => unknown)[] = [];
  let lab: LabFleet;
  let repository: Repository;
  let folder: string;

  const sh = (script: string, env = process.env) =>
    runChecked(script, ["sh", "-ec", script], { cwd: folder, env });
  const edit = (file: string, key: readonly string[], value: unknown) => {
    const document = parseDocument(readFileSync(join(folder, file), "utf8"));
    document.setIn(key, document.createNode(value));
    writeFileSync(join(folder, file), document.toString({ lineWidth: 0 }));
  };
  const commit = async () => {
    const head = await sh(`git add --all
      git -c user.name=test -c user.email=test@example.com commit --quiet -m "A change"
      git rev-parse HEAD`);
    github.heads.set("main", head.trim());
  };

  /** @returns the address of the mock within the lab */
  async function bridge(socket: string): Promise<string> {
    const port = Number(new URL(await github.listen()).port);
    const outside = createServer((client) => client.pipe(connect(port, "127.0.0.1")).pipe(client));
    await once(outside.listen(socket), "listening");
    const [program = "", ...args] = lab.lab.argv([process.execPath, "-e", BRIDGE, socket]);
    const inside = spawn(program, args);
    cleanUp.push(() => [inside.stdin.end(), github.close(), outside.close()]);
    return `http://127.0.0.1:${(await nextOutput(inside)).trim()}`;
  }

  beforeAll(async () => {
    const top = mkdtempSync(join(tmpdir(), "workflow-lab-"));
    cleanUp.push(() => rmSync(top, { recursive: true }));
    folder = join(top, "team");
    for (const name of ["team", "state"]) mkdirSync(join(top, name));
    await sh(`node '${join(projectRoot(), "bin", "fleet.js")}' init --yes
      git init --quiet --initial-branch=main
      npm pack '${projectRoot()}' --silent && mv p2p-fleet-*.tgz p2p-fleet.tgz
      npm pkg set dependencies.p2p-fleet=file:p2p-fleet.tgz
      npm install --package-lock-only --prefer-offline --no-audit`);

    lab = await LabFleet.up(smallLab(top, { hosts: ["h1", "h4"], voters: ["h1"], dead: ["h4"] }));
    cleanUp.push(() => lab.lab.down());
    cpSync(lab.lab.inventory, join(folder, INVENTORY));
    const keyFile = /ssh_key: (.*)/.exec(readFileSync(lab.lab.inventory, "utf8"))?.[1] ?? "";
    // No runner has this file.
    for (const host of ["h1", "h4"])
      edit(INVENTORY, ["hosts", host, "ssh_key"], "~/.ssh/id_cluster");
    edit("Pulumi.prod.yaml", ["config", "p2p:packageIndex"], "http://10.77.0.1:8080/simple/");
    edit("Pulumi.prod.yaml", ["config", "p2p:firewall"], { allow: ["10.77.0.1"] });

    const { pulumi, env: engine } = labEngine(lab.lab.directory);
    const vars = { FLEET_CI: "on", PULUMI_BACKEND_URL: `file://${join(top, "state")}` };
    const secrets = {
      FLEET_SSH_KEY: readFileSync(keyFile, "utf8"),
      PULUMI_CONFIG_PASSPHRASE: "passphrase of a test",
    };
    const env = {
      ...engine,
      FLEET_PULUMI: pulumi,
      PULUMI_SKIP_UPDATE_CHECK: "true",
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
      // This machine's access to the package registry.
      NODE_EXTRA_CA_CERTS: process.env["NODE_EXTRA_CA_CERTS"],
      npm_config_cafile: process.env["npm_config_cafile"],
      npm_config_registry: (await sh("npm config get registry")).trim(),
      npm_config_cache: (await sh("npm config get cache")).trim(),
      npm_config_prefer_offline: "true",
      npm_config_audit: "false",
      npm_config_update_notifier: "false",
    };
    const secret = `'${pulumi}' config set --secret p2p:identitySecret ${"i".repeat(64)}`;
    await sh(`'${pulumi}' stack init prod; ${secret}`, { ...env, ...vars, ...secrets, HOME: top });
    repository = {
      folder,
      github,
      api: await bridge(join(top, "github")),
      vars,
      secrets,
      env,
      // The lab has no internet access, so packages are installed outside.
      wrap: (argv, script) => (script.startsWith("npx fleet") ? lab.lab.argv(argv) : argv),
    };
  });
  afterAll(async () => {
    for (const step of cleanUp.reverse()) await step();
  });

  async function succeed(trigger: Trigger, names: string[]): Promise<Record<string, JobResult>> {
    const jobs = await runWorkflow(repository, trigger);
    const started = Object.entries(jobs).filter(([, { result }]) => result !== "skipped");
    for (const [name, { result, log }] of started)
      if (result === "failure") throw new Error(`the job ${name} failed:\n${log}`);
    expect(started.map(([name]) => name)).toEqual(names);
    return jobs;
  }
  const service = async () =>
    (await lab.lab.ssh("h1", "systemctl is-active ringrift-p2p-node")).stdout.trim();

  it("with npm, previews a push to a red fleet, and deploys nothing", async () => {
    await commit();
    const { preview } = await succeed({ name: "push" }, ["preview"]);
    expect(preview?.summary).toContain("### Fleet `prod`: red, 1 host to change");
    expect(preview?.summary).toContain("has no required reviewer");
    expect(await service()).not.toBe("active");
  });

  it("with pnpm, deploys when it is started by hand", async () => {
    edit(INVENTORY, ["hosts", "h4", "p2p_enabled"], false);
    await sh("echo 'strictDepBuilds: false' > pnpm-workspace.yaml");
    await sh("rm package-lock.json && npx --yes pnpm@12.31.0 install --lockfile-only");
    await commit();
    await succeed({ name: "workflow_dispatch" }, ["preview", "up"]);
    expect(await service()).toBe("active");
  });
});
