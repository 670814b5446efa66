import { tunnelSecret, tunnelToken } from "../../components/features/tunnels/token";
import { LAB_ACCOUNT_ID, LAB_ZONE } from "../../lab/cloudflare/names";
import { eventually } from "../eventually";
import { whyNoCloudflared } from "../lab/cloudflare/closedNetwork";
import { RECORDS } from "../lab/cloudflare/loopback";
import {
  APPS,
  CloudflareObjects,
  must,
  name,
  NAMES,
  NONE,
  NOTHING,
  POLICIES,
  TOKENS,
  TUNNELS,
  WHOLE,
} from "./cloudflareObjects";
import { CloudflareStack, STACK_SECRET } from "./cloudflareStack";

// Not covered: hosts, and the real Cloudflare.

jest.setTimeout(1_800_000);

let stack: CloudflareStack;
let objects: CloudflareObjects;

beforeAll(async () => {
  stack = await CloudflareStack.start();
  objects = new CloudflareObjects(stack);
});
afterAll(() => stack.close());

/** Creates foreign objects of each kind with the same names as ours, and objects that conflict with `g2`, `g3` and `g4`. */
async function makeTheirs(): Promise<string[]> {
  const token = await objects.make(TOKENS, { name: `p2p ${LAB_ZONE} 1` });
  const include = [{ service_token: { token_id: token } }];
  const policy = await objects.make(POLICIES, {
    name: `p2p ${LAB_ZONE}`,
    decision: "non_identity",
    include,
  });
  const tunnel = await objects.make(TUNNELS, { name: name("g2"), config_src: "cloudflare" });
  const ingress = [{ service: "http_status:418" }];
  await objects.ask("PUT", `${TUNNELS}/${tunnel}/configurations`, { config: { ingress } });
  const record = { type: "CNAME", content: `${tunnel}.cfargotunnel.com`, proxied: true, ttl: 1 };
  const application = {
    name: `p2p ${LAB_ZONE} 1`,
    type: "self_hosted",
    policies: [{ id: policy }],
    destinations: ["www", "g4"].map((label) => ({ type: "public", uri: name(label) })),
  };
  return [
    `${TOKENS}/${token}`,
    `${POLICIES}/${policy}`,
    `${TUNNELS}/${tunnel}`,
    `${TUNNELS}/${tunnel}/configurations`,
    `${RECORDS}/${await objects.make(RECORDS, { ...record, name: name("www") })}`,
    `${RECORDS}/${await objects.make(RECORDS, { ...record, name: name("g3") })}`,
    `${APPS}/${await objects.make(APPS, application)}`,
  ];
}

const read = async (): Promise<string> =>
  JSON.stringify(await Promise.all(objects.theirs.map((path) => objects.ask("GET", path))));

/** Distinct lines about Cloudflare. */
const said = (printed: string): string[] =>
  [...new Set(printed.match(/(?<=p2p:cloudflare: )(the |open ).*/g) ?? [])].sort();

/** A name that is open to everybody makes a preview red, and so fails it. */
async function redPreview(): Promise<string> {
  const { code, stdout, stderr } = await stack.pulumi("preview");
  expect(code).not.toBe(0);
  return stdout + stderr;
}

it("is detected on every object and repaired, and foreign objects are not changed", async () => {
  objects.theirs = await makeTheirs();
  const before = await read();

  // Conflicts with existing foreign objects.
  Object.assign(stack.hosts, { g2: {}, g3: {}, g4: {} });
  const inTheWay = [
    `the tunnel name ${name("g2")} is taken by a tunnel that is not ours`,
    `the DNS record ${name("g3")} (CNAME `,
    `the Access application p2p ${LAB_ZONE} 1 decides who reaches ${name("g4")}, and is not ours`,
  ];
  const first = await must(stack, "preview");
  expect(inTheWay.filter((text) => !first.includes(text))).toEqual([]);
  await stack.mustUp();
  expect(await objects.standing()).toEqual(WHOLE);
  expect(await stack.mustUp()).toMatch(NOTHING);
  for (const node of ["g2", "g3", "g4"]) delete stack.hosts[node];

  // Deleted by hand.
  const [tunnels, records] = [await objects.ours(TUNNELS), await objects.ours(RECORDS)];
  await objects.ask("DELETE", `${TUNNELS}/${tunnels[name("g1")]}`);
  await objects.ask("DELETE", `${RECORDS}/${records[name("h1")]}`);
  await objects.ask("PUT", `${TUNNELS}/${tunnels[name("h2")]}/configurations`, { config: {} });
  for (const path of [APPS, POLICIES, TOKENS])
    await objects.ask("DELETE", `${path}/${Object.values(await objects.ours(path))[0]}`);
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
  const seen = await redPreview();
  expect(said(seen)).toEqual(deleted);
  expect(seen).toMatch(/Fleet: red \(open to everybody/);
  expect(said(await stack.mustUp())).toEqual(deleted);
  expect(await objects.standing()).toEqual(WHOLE);
  expect(await stack.mustUp()).toMatch(NOTHING);
  expect(await objects.standing()).toEqual(WHOLE);

  // Changed by hand.
  const [g1, h1] = [
    (await objects.ours(TUNNELS))[name("g1")],
    (await objects.ours(RECORDS))[name("h1")],
  ];
  const [app, policy, token] = await Promise.all(
    [APPS, POLICIES, TOKENS].map(
      async (path) => `${path}/${Object.values(await objects.ours(path))[0]}`,
    ),
  );
  await objects.ask("PATCH", `${TUNNELS}/${g1}`, { name: "renamed" });
  const ingress = [{ service: "http://localhost:22" }];
  await objects.ask("PUT", `${TUNNELS}/${g1}/configurations`, { config: { ingress } });
  await objects.ask("PATCH", `${RECORDS}/${h1}`, { content: "elsewhere.example.com" });
  const anybody = { name: "anybody", decision: "bypass", include: [{ everyone: {} }] };
  await objects.ask("PUT", String(policy), anybody);
  await objects.ask("PUT", String(token), { name: "off", enabled: false });
  const { destinations, policies } = await objects.ask("GET", String(app));
  const less = (destinations as object[]).slice(1);
  await objects.ask("PUT", String(app), {
    name: "less",
    type: "self_hosted",
    destinations: less,
    policies,
  });
  expect(said(await redPreview())).toEqual(
    [
      open(NAMES),
      "the Access policy was changed: it lets in more than the fleet's service token",
      "the Access service token was turned off",
      `the Access application 1 was changed: it no longer covers ${NAMES[0]}`,
      `the DNS record ${name("h1")} was changed: content is "elsewhere.example.com"`,
      `the rules of the tunnel ${name("g1")} were changed`,
      `the tunnel ${name("g1")} was renamed to renamed`,
    ].sort(),
  );
  await stack.mustUp();
  expect(await objects.standing()).toEqual(WHOLE);
  const again = await stack.mustUp();
  expect([said(again), NOTHING.test(again)]).toEqual([[], true]);
  expect(await read()).toBe(before);

  // Rotation disconnects a connector that uses the old secret, and it cannot reconnect.
  const id = (await objects.ours(TUNNELS))[name("h1")] ?? "";
  const secret = tunnelSecret(STACK_SECRET, "node:h1", 1);
  const connections = () => objects.ask("GET", `${TUNNELS}/${id}/connections`);
  if (whyNoCloudflared() === null) {
    await (await stack.cloudflare.connector(tunnelToken(LAB_ACCOUNT_ID, id, secret))).ready();
    expect(await connections()).not.toEqual([]);
  }
  Object.assign(stack.settings, {
    tokenGeneration: 2,
    accessGeneration: 2,
    accessOverlap: false,
  });
  await stack.mustUp();
  await eventually(async () => ((await connections()).length === 0 ? true : undefined));
  expect(await objects.standing()).toEqual({ ...WHOLE, tokens: [`p2p ${LAB_ZONE} 2`] });
  expect(await read()).toBe(before);

  // Cloudflare disables a leaked token for good. One run replaces it, although the overlap is on.
  const [leaked] = Object.values(await objects.ours(TOKENS));
  await stack.cloudflare.admin("POST", "/leaks", { id: leaked });
  const refused = await stack.pulumi("up", "--yes", "--skip-preview");
  expect(refused.stdout + refused.stderr).toContain("raise p2p:cloudflare.accessGeneration");
  Object.assign(stack.settings, { accessGeneration: 3, accessOverlap: true });
  await stack.mustUp();
  expect(await objects.standing()).toEqual({ ...WHOLE, tokens: [`p2p ${LAB_ZONE} 3`] });

  // Already deleted when everything is destroyed.
  await objects.ask("DELETE", `${RECORDS}/${(await objects.ours(RECORDS))[name("h2")]}`);
  await objects.ask("DELETE", `${TUNNELS}/${(await objects.ours(TUNNELS))[name("h2")]}`);
  for (const path of [APPS, POLICIES, TOKENS])
    await objects.ask("DELETE", `${path}/${Object.values(await objects.ours(path))[0]}`);
  stack.config["p2p:state"] = "absent";
  await stack.mustUp();
  expect(await read()).toBe(before);
  await must(stack, "destroy", "--yes", "--skip-preview");
  expect(await objects.standing()).toEqual(NONE);
  expect(await read()).toBe(before);
});
