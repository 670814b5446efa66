/** Runs the real CLI in a project whose hosts, tailnet and Cloudflare account are those of a simulated world. */

import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { type Server } from "node:http";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { projectRoot } from "../../components/shared/projectRoot";
import { pathForRealCli } from "../../lab/engine/launch/plugins";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { run } from "../../lab/fleet/run";
import { serveConnector, SOCKET_VARIABLE } from "../../lab/simulation/bridge";
import { type World } from "../simulation/walk/world";
import { CHEAP_NODE, CHEAP_SECRETS } from "./cheapRuns";
import { IDENTITY_SECRET, type StackState } from "./hostlessStack";

const PACKAGE = `require(${JSON.stringify(join(projectRoot(), "lab/simulation/main.js"))})`;

export class RealCli {
  /** This stack has the settings of the world's fleet `prod`. */
  stack = "prod";

  private constructor(
    private readonly world: World,
    private readonly executable: string,
    private readonly bridge: Server,
  ) {}

  static async start({ world }: { readonly world: World }): Promise<RealCli> {
    const { folder, prod } = world;
    const bridge = await serveConnector(prod.hosts, join(folder, "hosts.sock"));
    const cli = new RealCli(world, await ensurePulumi(silent), bridge);
    const runtime = { name: "nodejs", options: { typescript: false } };
    cli.write("Pulumi.yaml", stringify({ name: "p2p", runtime }));
    cli.write("package.json", "{}");
    cli.write("index.js", `module.exports = ${PACKAGE};`);
    symlinkSync(join(projectRoot(), "node_modules"), join(folder, "node_modules"));
    mkdirSync(join(folder, "state"));
    await cli.init("prod");
    return cli;
  }

  close(): void {
    this.bridge.close();
  }

  /** Replaces the program; `pulumi` and `Fleet` are in scope. */
  program(text: string): void {
    this.write(
      "index.js",
      `const pulumi = require("@pulumi/pulumi"), { Fleet } = ${PACKAGE};${text}`,
    );
  }

  async init(stack: string, options = ""): Promise<void> {
    const { code, said } = await this.call(
      `stack init ${CHEAP_SECRETS.join(" ")} ${options}`,
      stack,
    );
    if (code !== 0) throw new Error(said);
  }

  /** Runs a command with the fleet's present settings and inventory. */
  run(line: string, stack = this.stack) {
    const { prod, folder, credentials } = this.world;
    const file = `Pulumi.${this.stack}.yaml`;
    const stored = parse(readFileSync(join(folder, file), "utf8")) as object;
    const settings = Object.entries(prod.settings).map(([key, value]) => [`p2p:${key}`, value]);
    const config = {
      "p2p:identitySecret": IDENTITY_SECRET,
      ...credentials,
      ...Object.fromEntries(settings),
    } as object;
    this.write(file, stringify({ ...stored, config }, { aliasDuplicateObjects: false }));
    this.write("distributed_hosts.yaml", prod.inventoryText());
    prod.connect();
    this.world.caller = { fleet: "prod", started: prod.hosts.started, mayChange: () => true };
    return this.call(line, stack);
  }

  async must(line: string, stack?: string): Promise<void> {
    const { code, said } = await this.run(line, stack);
    if (code !== 0) throw new Error(`${line} ended with ${code}\n${said}`);
  }

  async urns(): Promise<string[]> {
    const { deployment } = JSON.parse((await this.call("stack export")).stdout) as StackState;
    return (deployment.resources ?? []).map(({ urn }) => urn).sort();
  }

  private async call(line: string, stack = this.stack) {
    const { folder } = this.world;
    const ownFolder = join(projectRoot(), "lab", "bin");
    const environment = { ...process.env, PATH: `${ownFolder}:${process.env["PATH"] ?? ""}` };
    const env = {
      ...process.env,
      ...CHEAP_NODE,
      PATH: pathForRealCli({ environment, folder: projectRoot(), ownFolder }),
      PULUMI_BACKEND_URL: `file://${join(folder, "state")}`,
      PULUMI_SKIP_UPDATE_CHECK: "true",
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
      LAB_CLOUDFLARE_BACKOFF_MS: "1",
      [SOCKET_VARIABLE]: join(folder, "hosts.sock"),
    };
    const words = [...line.trim().split(" "), "--stack", stack, "--non-interactive"];
    const { code, stdout, stderr } = await run([this.executable, ...words], { cwd: folder, env });
    return { code, stdout, said: (stdout + stderr).replace(/\s+/g, " ") };
  }

  private write(name: string, text: string): void {
    writeFileSync(join(this.world.folder, name), text);
  }
}
