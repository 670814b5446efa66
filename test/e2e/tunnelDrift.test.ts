import { LAB_ACCOUNT_ID, LAB_ZONE } from "../../lab/cloudflare/names";
import { tunnelSecret, tunnelToken } from "../../components/tunnels/token";
import { eventually } from "../eventually";
import { ACCOUNT, RECORDS } from "../lab/cloudflare/loopback";
import { CloudflareStack, STACK_SECRET } from "./cloudflareStack";
import { killRun } from "./runProcesses";
import { isSoak } from "./soak";

// Not covered: hosts, and the real Cloudflare.

jest.setTimeout(1_800_000);

const APPS = `${ACCOUNT}/access/apps`;
const POLICIES = `${ACCOUNT}/access/policies`;
const TOKENS = `${ACCOUNT}/access/service_tokens`;
const TUNNELS = `${ACCOUNT}/cfd_tunnel`;
const NOTHING = /Resources:\n\s+\d+ unchanged\n/;

interface Listed {
  readonly id: string;
  readonly name: string;
  readonly deleted_at?: string | null;
}

let stack: CloudflareStack;
/** API paths of another owner's objects in the same account and zone. */
let theirs: string[] = [];

/** Calls the API directly. @returns the result @throws Error for a refusal */
async function ask(method: string, path: string, body?: object): Promise<Record<string, unknown>> {
  const { status, body: answer } = await stack.cloudflare.api(method, path, body);
  if (status !== 200) throw new Error(`${method} ${path}: ${JSON.stringify(answer)}`);
  return answer.result;
}

const made = async (path: string, body: object): Promise<string> =>
  String((await ask("POST", path, body))["id"]);

const name = (label: string): string => `${label}.${LAB_ZONE}`;
const NAMES = ["g1", "h1", "h2", "p2p"].map(name);

/** Creates foreign objects of each kind with the same names as ours, and objects that conflict with `g2`, `g3` and `g4`. */
async function makeTheirs(): Promise<string[]> {
  const token = await made(TOKENS, { name: `p2p ${LAB_ZONE} 1` });
  const include = [{ service_token: { token_id: token } }];
  const policy = await made(POLICIES, {
    ...{ name: `p2p ${LAB_ZONE}`, decision: "non_identity", include },
  });
  const tunnel = await made(TUNNELS, { name: name("g2"), config_src: "cloudflare" });
  const ingress = [{ service: "http_status:418" }];
  await ask("PUT", `${TUNNELS}/${tunnel}/configurations`, { config: { ingress } });
  const record = { type: "CNAME", content: `${tunnel}.cfargotunnel.com`, proxied: true, ttl: 1 };
  const application = {
    ...{ name: `p2p ${LAB_ZONE} 1`, type: "self_hosted", policies: [{ id: policy }] },
    destinations: ["www", "g4"].map((label) => ({ type: "public", uri: name(label) })),
  };
  return [
    `${TOKENS}/${token}`,
    `${POLICIES}/${policy}`,
    `${TUNNELS}/${tunnel}`,
    `${TUNNELS}/${tunnel}/configurations`,
    `${RECORDS}/${await made(RECORDS, { ...record, name: name("www") })}`,
    `${RECORDS}/${await made(RECORDS, { ...record, name: name("g3") })}`,
    `${APPS}/${await made(APPS, application)}`,
  ];
}

const read = async (): Promise<string> =>
  JSON.stringify(await Promise.all(theirs.map((path) => ask("GET", path))));

/** Ids of our objects by name, without the fleet's marker. */
async function ours(path: string): Promise<Record<string, string>> {
  const all = (await ask("GET", `${path}?per_page=100`)) as unknown as Listed[];
  const standing = all.filter(
    ({ id, deleted_at: end }) => !end && !theirs.includes(`${path}/${id}`),
  );
  return Object.fromEntries(standing.map((one) => [one.name.replace(/ [0-9a-f]{8}$/, ""), one.id]));
}

const standing = async () => ({
  tunnels: Object.keys(await ours(TUNNELS)).sort(),
  records: Object.keys(await ours(RECORDS)).sort(),
  applications: Object.keys(await ours(APPS)),
  policies: Object.keys(await ours(POLICIES)),
  tokens: Object.keys(await ours(TOKENS)),
});

const WHOLE = {
  tunnels: NAMES,
  records: NAMES,
  applications: [`p2p ${LAB_ZONE} 1`],
  policies: [`p2p ${LAB_ZONE}`],
  tokens: [`p2p ${LAB_ZONE} 1`],
};
const NONE = { tunnels: [], records: [], applications: [], policies: [], tokens: [] };

/** Distinct lines about Cloudflare. */
const said = (printed: string): string[] =>
  [...new Set(printed.match(/(?<=p2p:cloudflare: )(the |open ).*/g) ?? [])].sort();

/** @returns the output @throws Error if the command fails */
const must = async (...args: string[]): Promise<string> => {
  const { code, stdout, stderr } = await stack.pulumi(...args);
  if (code !== 0) throw new Error(`${args.join(" ")} ended with ${code}\n${stdout}\n${stderr}`);
  return stdout + stderr;
};

const failing = async (run: ReturnType<CloudflareStack["up"]>): Promise<string> => {
  const { code, stdout, stderr } = await run;
  expect(code).not.toBe(0);
  return stdout + stderr;
};

/** Stops provider calls that are still running five seconds after everything else has finished. */
async function impatientUp(): ReturnType<CloudflareStack["up"]> {
  stack.environment["P2P_END_SECONDS"] = "5";
  const result = await stack.up();
  delete stack.environment["P2P_END_SECONDS"];
  return result;
}

afterEach(async () => {
  await stack.close();
  theirs = [];
});

if (isSoak)
  it("delays neither hosts nor the end of the run when an answer is lost or never comes", async () => {
    stack = await CloudflareStack.start();
    // Only this node's record exists already, and is adopted; its tunnel is new.
    const old = { type: "CNAME", name: name("h1"), content: "old.example.com", ttl: 300 };
    const adopted = await made(RECORDS, old);
    stack.settings["adopt"] = { h1: { record: adopted } };
    const fault = (method: string, path: string, kind: string, more: object = {}) =>
      stack.cloudflare.admin("POST", "/faults", { method, path, kind, times: 1, ...more });
    // The call succeeds, but returns an error.
    await fault("POST", "cfd_tunnel$", "after", { status: 502 });
    await fault("POST", "dns_records$", "after", { status: 502 });
    await stack.mustUp();
    expect(await standing()).toEqual(WHOLE);

    stack.hosts["g2"] = {};
    await fault("POST", "cfd_tunnel$", "hang");
    const unanswered = await failing(stack.up());
    expect(unanswered).toMatch(/did not answer at accounts\/\w+\/cfd_tunnel within 15 s/);
    expect(unanswered).toMatch(/probed 4 hosts/);
    expect(await standing()).toEqual(WHOLE);

    // The provider's own requests have no timeout.
    await fault("PUT", "configurations$", "hang");
    expect(await failing(impatientUp())).toMatch(/everything else was done 5 s ago/);

    // The call succeeds, but the engine dies before the response.
    stack.hosts["g3"] = {};
    await fault("POST", "cfd_tunnel$", "lost");
    const running = stack.up();
    await eventually(async () => ((await ours(TUNNELS))[name("g3")] ? true : undefined));
    killRun(stack.folder, "engine");
    await running;
    await stack.mustUpAfterKill();
    expect((await standing()).records).toEqual([...NAMES, name("g2"), name("g3")].sort());

    // Adopted objects are kept, even after a refresh of the state.
    await must("refresh", "--yes", "--skip-preview");
    expect(await stack.mustUp()).toMatch(NOTHING);
    expect((await ours(RECORDS))[name("h1")]).toBe(adopted);

    delete stack.hosts["g3"];
    await fault("DELETE", "dns_records/", "hang");
    expect(await failing(impatientUp())).toMatch(/everything else was done 5 s ago/);
    await stack.mustUp();
    expect((await standing()).tunnels).toEqual([...NAMES, name("g2")].sort());

    // The provider cannot delete objects that no longer exist.
    await ask("DELETE", `${RECORDS}/${(await ours(RECORDS))[name("h2")]}`);
    await ask("DELETE", `${TUNNELS}/${(await ours(TUNNELS))[name("g1")]}`);
    for (const path of [APPS, POLICIES, TOKENS])
      await ask("DELETE", `${path}/${Object.values(await ours(path))[0]}`);
    const destroy = ["destroy", "--yes", "--skip-preview"];
    expect(await failing(stack.pulumi(...destroy))).toMatch(/404 Not Found/);
    await must(...destroy, "--refresh");
    expect(await standing()).toEqual(NONE);
  });

it("is detected on every object and repaired, and foreign objects are not changed", async () => {
  stack = await CloudflareStack.start();
  theirs = await makeTheirs();
  const before = await read();

  // Conflicts with existing foreign objects.
  Object.assign(stack.hosts, { g2: {}, g3: {}, g4: {} });
  const inTheWay = [
    `the tunnel name ${name("g2")} is taken by a tunnel that is not ours`,
    `the DNS record ${name("g3")} (CNAME `,
    `the Access application p2p ${LAB_ZONE} 1 decides who reaches ${name("g4")}, and is not ours`,
  ];
  const first = await must("preview");
  expect(inTheWay.filter((text) => !first.includes(text))).toEqual([]);
  await stack.mustUp();
  expect(await standing()).toEqual(WHOLE);
  expect(await stack.mustUp()).toMatch(NOTHING);
  for (const node of ["g2", "g3", "g4"]) delete stack.hosts[node];

  // Deleted by hand.
  const [tunnels, records] = [await ours(TUNNELS), await ours(RECORDS)];
  await ask("DELETE", `${TUNNELS}/${tunnels[name("g1")]}`);
  await ask("DELETE", `${RECORDS}/${records[name("h1")]}`);
  await ask("PUT", `${TUNNELS}/${tunnels[name("h2")]}/configurations`, { config: {} });
  for (const path of [APPS, POLICIES, TOKENS])
    await ask("DELETE", `${path}/${Object.values(await ours(path))[0]}`);
  const open = (names: string[]) => `open to everybody who knows the name: ${names.join(", ")}`;
  const deleted = [
    // A name without its record leads nowhere.
    open(NAMES.filter((one) => one !== name("h1"))),
    "the Access application 1 was deleted",
    "the Access policy was deleted",
    "the Access service token was deleted",
    `the DNS record ${name("h1")} was deleted`,
    `the rules of the tunnel ${name("h2")} were changed`,
    `the tunnel ${name("g1")} was deleted`,
  ].sort();
  const seen = await must("preview");
  expect(said(seen)).toEqual(deleted);
  expect(seen).toMatch(/Fleet: red \(open to everybody/);
  expect(said(await stack.mustUp())).toEqual(deleted);
  expect(await standing()).toEqual(WHOLE);
  expect(await stack.mustUp()).toMatch(NOTHING);
  expect(await standing()).toEqual(WHOLE);

  // Changed by hand.
  const [g1, h1] = [(await ours(TUNNELS))[name("g1")], (await ours(RECORDS))[name("h1")]];
  const [app, policy, token] = await Promise.all(
    [APPS, POLICIES, TOKENS].map(async (path) => `${path}/${Object.values(await ours(path))[0]}`),
  );
  await ask("PATCH", `${TUNNELS}/${g1}`, { name: "renamed" });
  const ingress = [{ service: "http://localhost:22" }];
  await ask("PUT", `${TUNNELS}/${g1}/configurations`, { config: { ingress } });
  await ask("PATCH", `${RECORDS}/${h1}`, { content: "elsewhere.example.com" });
  const anybody = { name: "anybody", decision: "bypass", include: [{ everyone: {} }] };
  await ask("PUT", String(policy), anybody);
  await ask("PUT", String(token), { name: "off", enabled: false });
  const { destinations, policies } = await ask("GET", String(app));
  const less = (destinations as object[]).slice(1);
  await ask("PUT", String(app), {
    ...{ name: "less", type: "self_hosted", destinations: less, policies },
  });
  expect(said(await must("preview"))).toEqual(
    [
      open(NAMES),
      "the Access policy was changed: it lets in more than the fleet's service token",
      "the Access service token was turned off",
      `the Access application 1 was changed: it misses ${NAMES[0]}`,
      `the DNS record ${name("h1")} was changed: content is "elsewhere.example.com"`,
      `the rules of the tunnel ${name("g1")} were changed`,
      `the tunnel ${name("g1")} was renamed to renamed`,
    ].sort(),
  );
  await stack.mustUp();
  expect(await standing()).toEqual(WHOLE);
  const again = await stack.mustUp();
  expect([said(again), NOTHING.test(again)]).toEqual([[], true]);
  expect(await read()).toBe(before);

  // Rotation disconnects a connector that uses the old secret, and it cannot reconnect.
  const id = (await ours(TUNNELS))[name("h1")] ?? "";
  const secret = tunnelSecret(STACK_SECRET, "node:h1", 1);
  const thief = await stack.cloudflare.connector(tunnelToken(LAB_ACCOUNT_ID, id, secret));
  await thief.ready();
  const connections = () => ask("GET", `${TUNNELS}/${id}/connections`);
  expect(await connections()).not.toEqual([]);
  Object.assign(stack.settings, {
    ...{ tokenGeneration: 2, accessGeneration: 2, accessOverlap: false },
  });
  await stack.mustUp();
  await eventually(async () => ((await connections()).length === 0 ? true : undefined));
  expect(await standing()).toEqual({ ...WHOLE, tokens: [`p2p ${LAB_ZONE} 2`] });
  expect(await read()).toBe(before);

  // Already deleted when everything is destroyed.
  await ask("DELETE", `${RECORDS}/${(await ours(RECORDS))[name("h2")]}`);
  await ask("DELETE", `${TUNNELS}/${(await ours(TUNNELS))[name("h2")]}`);
  for (const path of [APPS, POLICIES, TOKENS])
    await ask("DELETE", `${path}/${Object.values(await ours(path))[0]}`);
  stack.config["p2p:state"] = "absent";
  await stack.mustUp();
  expect(await read()).toBe(before);
  await must("destroy", "--yes", "--skip-preview");
  expect(await standing()).toEqual(NONE);
  expect(await read()).toBe(before);
});
