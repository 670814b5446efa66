/** What real forwarders make of tunnels: challenges, and the paths of files. */

import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { eventually } from "../../../eventually";
import { certified } from "../paths/certified";
import { cleanUp, edge, link, type Link } from "../paths/forwarders";

afterEach(cleanUp);

it.each([
  ["with identity required", "required", null],
  ["with identity off", "off", null],
  ["that a probe meets while the request waits", "off", "/health"],
] as const)("names a challenge of the edge %s", async (_, mode, unanswered) => {
  const server = createServer(({ url }, reply) => {
    if (url !== unanswered) reply.writeHead(403, { "cf-mitigated": "challenge" }).end();
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const tunnel = await edge((server.address() as AddressInfo).port);
  const { nodes } = await certified(
    {
      a: {},
      b: { role: "voter", paths: () => ({ cloudflare: `https://localhost:${tunnel.port}` }) },
    },
    { mode, own: () => ({ caFile: tunnel.certificate, holdSeconds: 0 }) },
  );
  const { body } = await nodes.a.ask("b", { path: "/health" });
  server.close();
  expect(body).toContain("Cloudflare answered with a challenge: turn off Bot Fight Mode");
});

describe("a node with a tunnel and a direct path", () => {
  const [HEALTH, MODEL] = ["/health", "/files/models/best.pth"];
  const methods = ["cloudflare", "direct"];

  async function start(head: object, entry: object = {}) {
    let direct!: Link;
    let tunnel!: Awaited<ReturnType<typeof edge>>;
    const paths = async (inbound: number) => {
      [direct, tunnel] = [await link(inbound), await edge(inbound)];
      return {
        cloudflare: `https://localhost:${tunnel.port}`,
        direct: `127.0.0.1:${direct.port}`,
        ...entry,
      };
    };
    // Without identities, the edge sees each request's URL.
    const {
      nodes: { a },
    } = await certified(
      { a: {}, b: { role: "voter", paths } },
      {
        mode: "off",
        own: () => ({ caFile: tunnel.certificate, settleSeconds: 0 }),
        head: () => ({ methods, leader: { node: "b", term: 1 }, ...head }),
      },
    );
    const status = () => a.forwarder.status();
    await eventually(async () => {
      const { b } = (await status()).peers;
      return (b?.active === "cloudflare" && b.paths.every(({ up }) => up)) || undefined;
    });
    return {
      direct,
      reported: async () => Reflect.get(await status(), "filesByTunnel") as string[],
      async tunnelled(): Promise<string[]> {
        for (const path of [HEALTH, MODEL]) expect((await a.ask("b", { path })).status).toBe(200);
        return [HEALTH, MODEL].filter((path) => tunnel.requests.some(({ url }) => url === path));
      },
    };
  }

  it("sends its files directly, and through the tunnel only when that path fails", async () => {
    const { direct, tunnelled, reported } = await start({});
    expect([await tunnelled(), await reported()]).toEqual([[HEALTH], []]);
    await direct.set("refuse");
    expect(await tunnelled()).toEqual([HEALTH, MODEL]);
    expect(await eventually(async () => (await reported())[0])).toBe("b");
  });

  it.each([
    ["the fleet", { keepsOrder: true }, {}],
    ["the node", {}, { methods }],
  ])("keeps an order that is stated for %s", async (_, head, entry) => {
    const { tunnelled, reported } = await start(head, entry);
    expect([await tunnelled(), await reported()]).toEqual([[HEALTH, MODEL], ["b"]]);
  });
});
