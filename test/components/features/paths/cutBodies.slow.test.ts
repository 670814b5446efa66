import { isSoak } from "../../../e2e/soak";
import { type Member, relayed } from "../relay/relayed";
import { certified } from "./certified";
import { cleanUp, edge, link, type Link } from "./forwarders";
import { CUT_SETTINGS, Halves } from "./halves";

// Half a model must not look complete. ../relay/brokers.test.ts has the brokers.

jest.setTimeout(240_000);
let halves: Halves;
let wire: Link;
beforeEach(() => (halves = new Halves()));
afterEach(cleanUp);

/** The first case, and the others too in the soak. */
const some = <T>(first: T, ...others: T[]): T[] => (isSoak ? [first, ...others] : [first]);

/** A path through `wire`, and the settings with which a node trusts it. */
function pathOf(kind: "direct" | "tunnel") {
  const own: Record<string, unknown> = { ...CUT_SETTINGS };
  const paths = async (inbound: number) => {
    wire = await link(inbound);
    if (kind === "direct") return { direct: `127.0.0.1:${wire.port}` };
    const front = await edge(wire.port);
    own["caFile"] = front.certificate;
    return { cloudflare: `https://localhost:${front.port}` };
  };
  return { own, paths };
}

describe("a body that is cut never looks whole", () => {
  it.each(some<"direct" | "tunnel">("tunnel", "direct"))("on the path %s", async (kind) => {
    const { own, paths } = pathOf(kind);
    const { nodes } = await certified(
      { a: { role: "voter" }, b: { paths } },
      { own: () => own, handle: halves.handle },
    );
    const to = { host: nodes.b.address, port: nodes.a.port };
    await halves.expectEveryCutNoticed({
      near: nodes.a.forwarder,
      far: nodes.b.forwarder,
      to,
      wire,
    });
  });

  it.each(some("mailbox", "HTTP API"))("over a relay's %s", async (kind) => {
    const members = await relayed({ own: CUT_SETTINGS, handle: halves.handle });
    const { a, b, r1 } = members as Record<"a" | "b" | "r1", Member>;
    const api = { to: a.at("r1"), prefix: "/.p2p/forward/b", uploads: ["length"] };
    const where = kind === "mailbox" ? { to: a.at("b") } : api;
    await halves.expectEveryCutNoticed({
      near: a.forwarder,
      far: b.forwarder,
      wire: r1.way,
      ...where,
    });
  });
});
