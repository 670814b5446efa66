/** Runs on some hosts, on the real CLI with simulated hosts and the lab's Cloudflare. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ACCESS_TOKEN, ENTRY_TOKEN, TUNNEL_TOKEN } from "../../components/features/tunnels/part";
import { NODES } from "../../components/host/forwarderNames";
import { projectRoot } from "../../components/shared/projectRoot";
import { LAB_ZONE } from "../../lab/cloudflare/names";
import { fingerprintOf } from "../../lab/simulation/facts";
import { ACCOUNT, RECORDS } from "../lab/cloudflare/loopback";
import { Dice } from "../prediction";
import { CloudflareStack } from "./cloudflareStack";
import { isSoak } from "./soak";

interface Found {
  readonly id: string;
  readonly name: string;
  readonly content?: string;
  readonly proxied?: boolean;
  readonly client_id?: string;
  readonly destinations?: readonly { readonly uri: string }[];
  readonly include?: readonly { readonly service_token: { readonly token_id: string } }[];
}

const FIRST_SEED = Number(process.env["SEED"] ?? 1);
const SEEDS = Array.from(
  { length: Number(process.env["CASES"] ?? (isSoak ? 6 : 1)) },
  (_, index) => FIRST_SEED + index,
);

let stack: CloudflareStack;

beforeEach(async () => {
  stack = await CloudflareStack.start();
  await stack.simulateHosts();
  // Two voters never have a vote to spare.
  stack.config["p2p:allowQuorumLoss"] = true;
  await stack.mustUp();
});
afterEach(() => stack.close());

const list = async (path: string): Promise<Found[]> =>
  (await stack.cloudflare.api("GET", path)).body.result as unknown as Found[];
const oneLine = (text: string): string => text.replace(/[\s│]+/g, " ");

/** Returns the names that lead to a node, and that no Access application has. */
async function openNames(): Promise<string[]> {
  const apps = await list(`${ACCOUNT}/access/apps`);
  const guarded = apps.flatMap(({ destinations = [] }) => destinations.map(({ uri }) => uri));
  const published = (await list(RECORDS)).filter(({ proxied }) => proxied);
  return published.map(({ name }) => name).filter((name) => !guarded.includes(name));
}

/** Returns what a host lacks to be reached, and to reach others, with the files that it has. */
async function lossesOf(name: string): Promise<string[]> {
  const host = stack.simulated.host(name);
  const leadsHere = async (label: string, file: string): Promise<boolean> => {
    const [record] = await list(`${RECORDS}?name=${label}.${LAB_ZONE}`);
    const tunnel = `${ACCOUNT}/cfd_tunnel/${record?.content?.split(".")[0]}`;
    const { body } = await stack.cloudflare.api("GET", `${tunnel}/token`);
    const decoded = (token: unknown) => Buffer.from(String(token), "base64").toString();
    const secretOf = (token: unknown) => /"s":"([^"]+)"/.exec(decoded(token))?.[1];
    return record?.proxied === true && secretOf(body.result) === secretOf(host.text(file));
  };
  const { client_id: client } = JSON.parse(host.text(ACCESS_TOKEN) ?? "{}") as Found;
  const token = (await list(`${ACCOUNT}/access/service_tokens`)).find(
    (one) => one.client_id === client,
  );
  const [policy] = await list(`${ACCOUNT}/access/policies`);
  const has = {
    tunnel: await leadsHere(name, TUNNEL_TOKEN),
    entry: host.text(ENTRY_TOKEN) === undefined || (await leadsHere("p2p", ENTRY_TOKEN)),
    token: policy?.include?.some((rule) => rule.service_token.token_id === token?.id),
    certificate: ["h1", "h2"].every((voter) =>
      stack.simulated
        .host(voter)
        .text(NODES)
        ?.includes(fingerprintOf(host) ?? "none"),
    ),
  };
  return Object.entries(has).flatMap(([what, isThere]) => (isThere ? [] : [`${name}: ${what}`]));
}

const running = (): string[] =>
  Object.keys(stack.hosts).filter((name) => stack.simulated.host(name).answers);

async function expectConverged(): Promise<void> {
  expect(await stack.mustUp()).not.toContain("complete run");
  expect((await Promise.all(running().map(lossesOf))).flat()).toEqual([]);
  expect(await openNames()).toEqual([]);
}

/** The patterns of docs/reference/runners.md, for one host. */
function documentedTargets(name: string): string[] {
  const page = readFileSync(join(projectRoot(), "docs/reference/runners.md"), "utf8");
  const patterns = [...page.matchAll(/--target '([^']+)'/g)];
  return patterns.map(([, pattern = ""]) => `--target=${pattern.replace("gpu-7", name)}`);
}

it("publishes a new host's name only with Access, which the documented patterns include", async () => {
  stack.hosts["g2"] = {};
  expect(oneLine(await stack.mustUp("--target", "**g2-*"))).toContain(
    "new tunnels whose resources",
  );
  const said = oneLine(await stack.mustUp("--target", "**g2*"));
  expect(said).toMatch(/Fleet: yellow .*does not guard g2\./);
  expect((await stack.names()).records).not.toContain(`g2.${LAB_ZONE}`);
  await stack.mustUp(...documentedTargets("g2"));
  // The voters get its certificate in a run that includes them.
  expect([await lossesOf("g2"), await openNames()]).toEqual([["g2: certificate"], []]);
});

it("rotates no tunnel's secret and deletes no tunnel for some hosts, and says so", async () => {
  stack.settings["tokenGeneration"] = 2;
  stack.hosts["g1"] = { status: "retired" };
  const said = oneLine(await stack.mustUp("--exclude", "**::g1-*"));
  expect(said).toContain("their former tokens are not revoked yet");
  expect(said).toContain("the certificates of g1 are not revoked yet");
  expect((await Promise.all(running().map(lossesOf))).flat()).toEqual([]);
  const before = stack.simulated.host("h1").text(TUNNEL_TOKEN);
  await expectConverged();
  expect(stack.simulated.host("h1").text(TUNNEL_TOKEN)).not.toBe(before);
  expect((await stack.names()).tunnels).not.toContain(`g1.${LAB_ZONE}`);
});

it("restores by up --refresh what was deleted by hand, and does not hide that names were open", async () => {
  const [record] = await list(`${RECORDS}?name=h1.${LAB_ZONE}`);
  const [tunnel] = await list(`${ACCOUNT}/cfd_tunnel?name=g1.${LAB_ZONE}`);
  const paths = [`${RECORDS}/${record?.id}`, `${ACCOUNT}/cfd_tunnel/${tunnel?.id}`];
  for (const kind of ["apps", "policies", "service_tokens"])
    paths.push(`${ACCOUNT}/access/${kind}/${(await list(`${ACCOUNT}/access/${kind}`))[0]?.id}`);
  for (const path of paths) expect((await stack.cloudflare.api("DELETE", path)).status).toBe(200);
  expect(oneLine(await stack.mustUp("--refresh"))).toContain("open to everybody until this run");
  await expectConverged();
});

function change(dice: Dice, step: number): void {
  const workers = running().filter((name) => name.startsWith("g"));
  const edit = (name: string, more: object) => Object.assign(stack.hosts[name] ?? {}, more);
  if (dice.chance(0.5)) stack.settings["tokenGeneration"] = step + 1;
  if (dice.chance(0.4))
    Object.assign(stack.settings, { accessGeneration: step + 1, accessOverlap: dice.chance(0.5) });
  if (dice.chance(0.4)) edit(dice.pick(running()), { p2p_key_generation: step + 1 });
  if (workers.length > 0 && dice.chance(0.4)) edit(dice.pick(workers), { status: "retired" });
  if (dice.chance(0.6)) stack.hosts[`g${step + 1}`] = {};
}

const nextWay = new Dice(FIRST_SEED).deck(["limit", "target", "documented", "exclude"] as const);

it.each(SEEDS)("takes nothing from the hosts outside a random run, seed %d", async (seed) => {
  const dice = new Dice(seed);
  for (let step = 1; step <= 2; step++) {
    const before = running();
    change(dice, step);
    const outside = [...new Set([dice.pick(before), dice.pick(before)])];
    const inside = Object.keys(stack.hosts).filter((name) => !outside.includes(name));
    const way = nextWay();
    if (way === "limit") stack.environment["P2P_LIMIT"] = inside.join();
    const words = {
      limit: [],
      target: inside.map((name) => `--target=**${name}*`),
      documented: inside.flatMap(documentedTargets),
      exclude: outside.map((name) => `--exclude=**::${name}-*`),
    };
    const { stdout, stderr } = await stack.up(...words[way]);
    delete stack.environment["P2P_LIMIT"];
    const losses = (await Promise.all(outside.map(lossesOf))).flat();
    const open = await openNames();
    expect({ way, losses, open, hasRecap: /Fleet: /.test(stdout) || stdout + stderr }).toEqual({
      way,
      losses: [],
      open: [],
      hasRecap: true,
    });
    await expectConverged();
  }
});
