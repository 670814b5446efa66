/** A project with a tailnet and tunnels, in which the real `fleet destroy` runs the program on simulated hosts. */

import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { launchProgram } from "../../../cli/shared/pulumiRuns/runProgram";
import { foreground } from "../../../cli/shared/terminal/foreground";
import { recapVariable } from "../../../components/fleet/common/recapFile";
import { type RunRecap } from "../../../components/fleet/report/commits";
import { withSsh } from "../../../components/host/sshConnector";
import { fleet } from "../../cli/inProcess";
import { type Command, runCommand, writePulumi } from "../walk/commands";
import { type Machine } from "../walk/machine";
import { World } from "../walk/world";

jest.mock("../../../cli/shared/pulumiRuns/runProgram", () => ({ launchProgram: jest.fn() }));
jest.mock("../../../components/host/sshConnector");
jest.mock("../../../cli/shared/terminal/foreground", () => ({ foreground: jest.fn() }));

export type Fault = Pick<Command, "failing" | "killedAfter" | "skipsCheckpoints">;
/** `search` is the look at the APIs with which the command ends. */
export type Step = "preview" | "up" | "destroy" | "search";

export class Project {
  readonly world = new World(["tailnet", "tunnels"]);
  readonly prod = this.world.addFleet("prod", "h1");
  /** True if the last command has met its kill. */
  wasKilled = false;

  /** The team has joined the leader by hand. Runs join the server w2 and the rentals c3 and c4. */
  async start(): Promise<this> {
    const { world, prod } = this;
    await world.start();
    world.turnServicesOn(prod);
    // The key for start scripts outlasts the uninstall, so that `pulumi destroy` has work.
    Object.assign(prod.settings["tailnet"] as object, { classes: { "vast-nodes": { days: 90 } } });
    const providers = { h1: "local", w2: "vultr", c3: "vast", c4: "vast" };
    for (const [name, provider] of Object.entries(providers))
      world.addHost(prod, name, { provider });
    prod.edit("h1", { tailscale_ip: this.machine("h1").logInByHand("box-h1").addresses[0] });
    return this;
  }

  machine(name: string): Machine {
    return this.prod.machines.get(name) as Machine;
  }

  stop(name: string): void {
    this.machine(name).isOn = false;
    this.prod.edit(name, { status: "stopped" });
  }

  /** Lists what the APIs and the hosts have, without asking the product. Each key is what a person would call the thing. */
  things(): Map<string, string> {
    const { tailnet, cloudflare, machines } = this.world;
    const { records, applications, policies, serviceTokens } = cloudflare.account;
    const access = [
      ...[...applications.values()].map(({ id, fields }) => ({ id, name: String(fields["name"]) })),
      ...policies.values(),
      ...serviceTokens.values(),
    ];
    return new Map<string, string>([
      ["policy", tailnet.policy],
      ...[...tailnet.devices.values()].map((one) => entry(`device ${one.hostname}`, one.id)),
      ...[...tailnet.keys.values()]
        .filter((one) => !one.invalid)
        .map((one) => entry(`key ${one.description}`, one.id)),
      ...cloudflare.tunnels.map((one) => entry(`tunnel ${one.name}`, one.id)),
      ...[...records.values()].map((one) => entry(`record ${one.name}`, one.id)),
      ...access.map((one, index) => entry(`Access${index} ${one.name}`, one.id)),
      ...machines
        .filter(({ host }) => host.prepared || host.active)
        .map(({ name }) => entry(`software ${name}`, "")),
    ]);
  }

  differencesFrom(before: ReadonlyMap<string, string>): string[] {
    const now = this.things();
    const names = new Set([...before.keys(), ...now.keys()]);
    return [...names].filter((name) => before.get(name) !== now.get(name)).sort();
  }

  deviceNames(): string[] {
    return [...this.world.tailnet.devices.values()].map(({ name }) => name).sort();
  }

  async run(verb: Command["verb"], fault: Fault = {}, variables: Command["variables"] = {}) {
    const result = await runCommand(this.world, { verb, stack: "prod", variables, ...fault });
    this.wasKilled = result.wasKilled === true;
    return result;
  }

  /** Runs `fleet destroy`. `ending` is its last section "This stays". */
  async destroy(words: readonly string[], faults: Partial<Record<Step, Fault>> = {}) {
    const { world, prod } = this;
    const [file, recap] = ["Pulumi.prod.yaml", "recap.json"].map((name) =>
      join(world.folder, name),
    ) as [string, string];
    writeFileSync(join(world.folder, "Pulumi.yaml"), "name: p2p\nruntime: nodejs\n");
    writeFileSync(
      file,
      stringify({
        config: Object.fromEntries(
          Object.entries(prod.settings).map(([key, value]) => [`p2p:${key}`, value]),
        ),
      }),
    );
    const stateIn = (path: string) =>
      (parse(readFileSync(path, "utf8")) as { config: Record<string, unknown> }).config[
        "p2p:state"
      ] ?? "present";
    const step = async (verb: Command["verb"] & Step) => {
      rmSync(recap, { force: true });
      const variables = verb === "destroy" ? {} : { [recapVariable(verb)]: recap };
      const { isFailed, lines } = await this.run(verb, faults[verb], variables);
      if (isFailed) process.stderr.write(`${lines.join("\n")}\n`);
      writePulumi(world, "prod");
      world.caller = { fleet: "prod", started: [], mayChange: () => true, ...faults.search };
      return isFailed ? 1 : 0;
    };
    jest.mocked(withSsh).mockImplementation((work) => work(prod.hosts));
    jest.mocked(foreground).mockImplementation(() => step("destroy"));
    jest.mocked(launchProgram).mockImplementation(async (verb, args) => {
      prod.settings["state"] = stateIn(
        verb === "up" ? file : (args[args.indexOf("--config-file") + 1] ?? ""),
      );
      const code = await step(verb);
      const isWritten = existsSync(recap) && !this.wasKilled;
      return {
        code,
        recap: "",
        result: isWritten ? (JSON.parse(readFileSync(recap, "utf8")) as RunRecap) : undefined,
      };
    });
    const env = { FLEET_PULUMI: writePulumi(world, "prod"), PULUMI_HOME: world.folder };
    const result = await fleet(["destroy", "--stack", "prod", ...words], "", world.folder, env);
    prod.settings["state"] = stateIn(file);
    return { ...result, ending: result.stdout.split("This stays:").slice(1).at(-1) ?? "" };
  }
}

const entry = (name: string, content: string): [string, string] => [name, content];
