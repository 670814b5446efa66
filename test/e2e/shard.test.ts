import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { programCommands } from "../../lab/fleet/program";
import { run, type RunResult } from "../../lab/fleet/run";
import { onLab } from "../onLab";
import { CHEAP_SECRETS } from "./cheapRuns";
import { MeshLab } from "./meshLab";
import { TunnelLab } from "./tunnelLab";

// Not covered: the real Cloudflare, and large fleets: two stacks share three hosts here.

jest.setTimeout(900_000);

const ZONE = "fleet.example";
/** h1 is a voter, so it belongs to the lab's own stack. */
const HOSTS = ["h1", "h5", "h6"];
const NOTHING = /Resources:\n\s+\d+ unchanged\n/;
const named = (...nodes: string[]): string[] => nodes.map((node) => `${node}.${ZONE}`).sort();

onLab("one fleet in two stacks", () => {
  let lab: TunnelLab;
  const fleet = () => lab.fleet;

  /** Runs a Pulumi command on one of the two stacks. @throws Error with the output, if it fails */
  const on = async (stack: "lab" | "part", ...args: string[]): Promise<RunResult> => {
    const command = programCommands(fleet().lab, args).at(-1);
    if (!command) throw new Error("no command");
    const { argv, env, cwd } = command;
    const words = [...argv.slice(0, -3), "--stack", stack, "--non-interactive"];
    const environment = { ...env, LAB_CLOUDFLARE_BACKOFF_MS: "20" };
    const result = await run(words, { env: environment, cwd });
    if (result.code !== 0)
      throw new Error(`${stack}: ${args.join(" ")}: ${result.stdout}\n${result.stderr}`);
    return result;
  };
  const up = (stack: "lab" | "part") =>
    on(stack, "up", "--yes", "--skip-preview", "--suppress-outputs");
  const hostsOf = async (stack: "lab" | "part"): Promise<Record<string, string>> => {
    const { stdout } = await on(stack, "stack", "output", "--json");
    const { hosts } = JSON.parse(stdout) as { hosts: Record<string, { state: string }> };
    return Object.fromEntries(Object.entries(hosts).map(([name, { state }]) => [name, state]));
  };
  const settled = async (): Promise<boolean[]> => {
    const previews = [
      await on("lab", "preview", "--expect-no-changes"),
      await on("part", "preview", "--expect-no-changes"),
    ];
    return previews.map(({ stdout }) => NOTHING.test(stdout));
  };
  /** Assigns hosts to the stack `part`; the others stay in the stack with the voters. */
  const divide = (patterns: string) =>
    fleet().configure("p2p:shard", { stacks: { part: patterns } });
  const file = (stack: string) =>
    join(fleet().lab.directory.file("project"), `Pulumi.${stack}.yaml`);
  /** The daemon's start time, the services' process ids, and the host's tunnel with the start time of each connection. */
  const life = async (host: string): Promise<unknown[]> => {
    const { tunnels } = (await lab.state()) as unknown as {
      tunnels: { id: string; name: string; connectors: { id: string; conns: unknown[] }[] }[];
    };
    const found = tunnels.find(({ name }) => name === `${host}.${ZONE}`);
    // A stack that takes over a tunnel writes the same rules again, which increases their version.
    const tunnel = [found?.id, found?.connectors.map(({ id, conns }) => [id, conns])];
    expect(found?.connectors).toHaveLength(1);
    const pids = "systemctl show -P MainPID 'ringrift-p2p*' | sort";
    return [await fleet().startedAt(host), await fleet().on(host, pids), tunnel];
  };

  beforeAll(async () => {
    lab = await TunnelLab.up({ hosts: HOSTS, voters: ["h1"] });
    await fleet().setSecret("p2p:identitySecret", "planted-identity-secret-of-the-fleet-51d0");
    divide("h5, h6");
    await up("lab");
    await on("part", "stack", "init", ...CHEAP_SECRETS);
    const { config } = parse(readFileSync(file("lab"), "utf8")) as {
      config: Record<string, unknown>;
    };
    const own = parse(readFileSync(file("part"), "utf8")) as object;
    const settings = {
      "cloudflare:baseUrl": config["cloudflare:baseUrl"],
      "p2p:inventory": config["p2p:inventory"],
      "p2p:shard": { voters: "lab" },
    };
    writeFileSync(file("part"), stringify({ ...own, config: settings }));
    await up("part");
  });

  afterAll(async () => {
    await (lab as TunnelLab | undefined)?.down();
  });

  it("converges both stacks, each with its own hosts, and the daemons find each other", async () => {
    expect([await hostsOf("lab"), await hostsOf("part")]).toEqual([
      { h1: "healthy" },
      { h5: "healthy", h6: "healthy" },
    ]);
    // The part's DNS names are published once the stack with the voters protects them with Access.
    expect(await lab.names()).toEqual({
      tunnels: named(...HOSTS, "p2p"),
      records: named(...HOSTS, "p2p"),
    });
    await new MeshLab(fleet(), HOSTS, ["h1"]).whole();
    expect(await settled()).toEqual([true, true]);
  });

  it("moves a host to the other stack while its daemon runs", async () => {
    const before = await life("h6");
    await lab.admin("DELETE", "/requests");
    divide("h5");
    await up("lab");
    await up("part");
    expect([await hostsOf("lab"), await hostsOf("part")]).toEqual([
      { h1: "healthy", h6: "healthy" },
      { h5: "healthy" },
    ]);
    expect(await life("h6")).toEqual(before);
    const asked = (await lab.admin("GET", "/requests")) as { method: string; path: string }[];
    expect(asked.filter(({ method }) => method === "DELETE")).toEqual([]);
    expect(await settled()).toEqual([true, true]);
  });

  it("removes only one stack's hosts when that is destroyed", async () => {
    const before = await Promise.all(["h1", "h6"].map(life));
    await on("part", "config", "set", "p2p:state", "absent");
    await up("part");
    await on("part", "destroy", "--yes", "--skip-preview");
    const rest = named("h1", "h6", "p2p");
    expect(await lab.names()).toEqual({ tunnels: rest, records: rest });
    expect(await Promise.all(["h1", "h6"].map(life))).toEqual(before);
    expect(await fleet().on("h5", "ls /etc/systemd/system | grep -c ringrift || true")).toBe("0");
  });
});
