/** What a person has to renew is in the recap 30 days before it expires. */

import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { renewalNotices } from "../../../../components/features/credentials/renewals/notice";
import { oldestStartKey, startKey } from "../../../../components/features/rentals/startKey";
import { TailnetApi } from "../../../../components/features/tailnet/api";
import { keysOf, replacedKeys } from "../../../../components/features/tailnet/classKeys";
import { CloudflareApi } from "../../../../components/features/tunnels/api";
import { tunnelsFeature } from "../../../../components/features/tunnels/feature";
import * as connections from "../../../../components/features/tunnels/resources/connections";
import type * as fleetTunnels from "../../../../components/features/tunnels/resources/fleetTunnels";
import { type RunStart } from "../../../../components/fleet/run/hooks";
import { SimulatedStack, withoutWaiting } from "../../../simulation/stack";

const NOW = "2027-01-01T00:00:00Z";
const ANSWERS: Record<string, object> = {
  "/accounts/a1/tokens/verify": { success: true, result: { expires_on: "2027-01-20T00:00:00Z" } },
  "/api/v2/tailnet/-/keys/k1": { id: "k1", created: NOW, expires: "2027-01-09T00:00:00Z" },
  "/api/v2/tailnet/-/keys/k2": { id: "k2", created: NOW, expires: "2027-01-01T01:00:00Z" },
};

jest.mock("../../../../components/features/tunnels/resources/connections");
jest.mock("../../../../components/features/tunnels/resources/fleetTunnels", () => {
  type Module = typeof fleetTunnels;
  const real = jest.requireActual<Module>(
    "../../../../components/features/tunnels/resources/fleetTunnels",
  );
  const withToken = { access: { expiresAt: "2027-01-01T12:00:00Z" }, notices: () => [] };
  return {
    openFleetTunnels: (...given: Parameters<Module["openFleetTunnels"]>) =>
      given[0].cloudflare ? withToken : real.openFleetTunnels(...given),
  };
});

const server = createServer(({ url = "" }, response) => {
  response.writeHead(url in ANSWERS ? 200 : 401).end(JSON.stringify(ANSWERS[url] ?? {}));
});
const folder = mkdtempSync(join(tmpdir(), "renewals-"));
let baseUrl: string;

withoutWaiting();
beforeAll(async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  baseUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

it.each([
  ["2027-01-31T00:00:01Z", undefined],
  ["2027-01-31T00:00:00Z", "it expires on 2027-01-31: renew it"],
  ["2026-12-31T00:00:00Z", "it expired on 2026-12-31: renew it"],
  ["0001-01-01T00:00:00Z", undefined],
  [null, undefined],
])("a credential that ends at %s gets the notice %j", (end, reason) => {
  expect(renewalNotices([{ name: "it", end, remedy: "renew it" }], NOW)[0]?.reason).toBe(reason);
});

it("the service token and an account's API token at Cloudflare make a run yellow", async () => {
  jest
    .mocked(connections.cloudflareApi)
    .mockResolvedValueOnce(new CloudflareApi({ baseUrl, headers: {} }));
  const config = { cloudflare: { accountId: "a1", access: { generation: 2 } } };
  const run = await tunnelsFeature({ config, previous: {}, now: NOW } as RunStart);
  expect(run.notices?.()[0]).toMatchObject({
    short: "the fleet's service token expires on 2027-01-01",
    step: { advice: "Renew the fleet's service token: set p2p:cloudflare.accessGeneration to 3" },
  });
  expect(run.notices?.()).toMatchObject(
    [
      "the fleet's service token expires on 2027-01-01: set p2p:cloudflare.accessGeneration to 3",
      "Cloudflare's API token expires on 2027-01-20: extend it, or set a new one as cloudflare:apiToken",
    ].map((reason) => ({ light: "yellow", code: "secret-expires", reason, isRenewal: true })),
  );
});

it.each([
  ["a person's", "k1", "2027-01-09T00:00:00Z"],
  ["an OAuth client's", "k2", undefined],
  ["a refused", "k3", undefined],
])("%s key for Tailscale's API, %s, is to be renewed by %s", async (_, id, end) => {
  const credentials = { kind: "key", key: `tskey-api-${id}-secret` } as const;
  expect(await new TailnetApi({ baseUrl, tailnet: "-", credentials }).ownExpiry()).toBe(end);
});

it("a tailnet's key for start scripts gets a note once it has a successor", () => {
  const wanted = [{ class: "vast", tags: [], days: 30, ephemeral: false }];
  const known = [
    { class: "vast", generation: "2027-01-01", id: "k", expires: "2027-01-31T00:00:00Z" },
  ];
  const lightsAt = (now: string) =>
    renewalNotices(replacedKeys(keysOf(wanted, known, new Date(now)), known), now).map(
      ({ light }) => light,
    );
  expect([NOW, "2027-01-22T00:00:00Z"].map(lightsAt)).toEqual([[], ["green"]]);
});

it("the note about start keys has the last day of those that it names", () => {
  const { name, end } = oldestStartKey(new Date(NOW));
  const options = { provider: "vast", generation: 1, secret: "s", access: null } as const;
  const keyAt = (offset: number) =>
    startKey(options, new Date(Date.parse(name.slice(-10)) + offset));
  const lastDay = `-${end?.slice(0, 10).replaceAll("-", "")}:`;
  expect([keyAt(-1).includes(lastDay), keyAt(0).includes(lastDay)]).toEqual([true, false]);
});

it.each([
  ["-300d:+20d", "yellow"],
  ["-1h:+8h", "green"],
  ["always:forever", "green"],
])("an SSH certificate that is valid %s makes a run %s", async (validity, light) => {
  const key = join(mkdtempSync(join(folder, "key-")), "id");
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
  execFileSync("ssh-keygen", ["-q", "-s", key, "-I", "test", "-V", validity, `${key}.pub`]);
  const stack = new SimulatedStack(["h1"]);
  stack.edit("h1", { ssh_key: key });
  const { recap, said } = await stack.up();
  expect([recap.light, said.includes("id-cert.pub expires on")]).toEqual([
    light,
    light === "yellow",
  ]);
});
