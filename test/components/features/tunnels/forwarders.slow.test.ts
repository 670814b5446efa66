/** What real forwarders make of tunnels: challenges, and the paths of files. */

import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { eventually } from "../../../eventually";
import { certified } from "../paths/certified";
import { cleanUp, edge, link, type Link } from "../paths/forwarders";

afterEach(cleanUp);

it("names a challenge of the edge", async () => {
  const server = createServer((_, reply) => {
    reply.writeHead(403, { "cf-mitigated": "challenge" }).end();
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const tunnel = await edge((server.address() as AddressInfo).port);
  const { nodes } = await certified(
    {
      a: {},
      b: { role: "voter", paths: () => ({ cloudflare: `https://localhost:${tunnel.port}` }) },
    },
    { own: () => ({ caFile: tunnel.certificate, holdSeconds: 0 }) },
  );
  const { body } = await nodes.a.ask("b", { path: "/health" });
  server.close();
  expect(body).toContain("Cloudflare answered with a challenge: turn off Bot Fight Mode");
});

describe("a node with a tunnel and a direct path", () => {
  const [HEALTH, MODEL] = ["/health", "/files/models/best.pth"];
  const ANSWER = Buffer.alloc(200_000);
  const methods = ["cloudflare", "direct"];

  async function start(head: object, entry: object = {}) {
    let direct!: Link;
    let behindEdge!: Link;
    let tunnel!: Awaited<ReturnType<typeof edge>>;
    const paths = async (inbound: number) => {
      [direct, behindEdge] = [await link(inbound), await link(inbound)];
      tunnel = await edge(behindEdge.port);
      return {
        cloudflare: `https://localhost:${tunnel.port}`,
        direct: `127.0.0.1:${direct.port}`,
        ...entry,
      };
    };
    const {
      nodes: { a },
    } = await certified(
      { a: {}, b: { role: "voter", paths } },
      {
        own: () => ({ caFile: tunnel.certificate, settleSeconds: 0 }),
        handle: (_, response) => Boolean(response.end(ANSWER)),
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
        // The edge sees only ciphertext, so a request is recognised by the size of its answer.
        const found = [];
        for (const path of [HEALTH, MODEL]) {
          behindEdge.passed.splice(0);
          expect((await a.ask("b", { path })).status).toBe(200);
          if (Buffer.concat(behindEdge.passed).length > ANSWER.length) found.push(path);
        }
        return found;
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
