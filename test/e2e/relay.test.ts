import { onLab } from "../onLab";
import { lastRecap } from "./failedChecks";
import { type LabFleet } from "./labFleet";
import { type MeshLab } from "./meshLab";
import { MEGABYTES, RelayedFleet, RELAYS } from "./relayedFleet";
import { type RelayLab } from "./relayLab";

// Two minimal containers with outgoing connections only, without tailnet and tunnels: their daemons see each other over
// a relay. A provider's real NAT and the real daemon are not covered.

jest.setTimeout(1_800_000);

onLab("a relay", () => {
  const relayed = new RelayedFleet();
  const { measured } = relayed;
  let fleet: LabFleet;
  let mesh: MeshLab;
  let lab: RelayLab;

  /** Relays of each host, according to `fleet plan`. */
  const mailboxes = async (): Promise<Record<string, string[]>> => {
    const { stdout } = await fleet.command("plan", "--stack", "lab", "--json");
    const { hosts } = JSON.parse(stdout) as { hosts: Record<string, { mailboxes: string[] }> };
    return Object.fromEntries(Object.entries(hosts).map(([name, host]) => [name, host.mailboxes]));
  };

  beforeAll(async () => {
    await relayed.start(["c2", "c3"]);
    ({ fleet, mesh, lab } = relayed);
  });
  afterAll(() => relayed.down());

  it("converges in one run, and the plan shows which hosts depend on which relay", async () => {
    expect((await lastRecap(fleet)).failedChecks).toBeUndefined();
    expect(await fleet.steps()).toEqual([]);
    expect(await relayed.wheelsOn("c2")).toEqual([]);
    expect(await mailboxes()).toEqual({
      h1: [],
      h2: [],
      h3: [],
      c2: ["h2", "h1"],
      c3: ["h1", "h2"],
    });
  });

  it("connects the daemons of two hosts that nobody can dial", async () => {
    for (const [from, to] of [
      ["c2", "c3"],
      ["c3", "c2"],
      ["h3", "c2"],
    ] as const) {
      const direct = `${lab.door(to)}/.p2p/ping`;
      expect((await lab.curl(from, "--connect-timeout", "3", direct))[0]).toBe("000");
    }
    await mesh.whole();
    measured["first contact"] = await lab.contact("c2", "c3");
    const { watched } = (await mesh.summary("h3")) ?? {};
    expect(Object.keys(watched ?? {}).sort()).toEqual(RELAYS);
    expect(JSON.parse((await lab.curl("c2", lab.url("c3", "/health")))[1])).toMatchObject({
      node_id: "c3",
    });
  });

  it("rejects strangers and requests for unknown nodes", async () => {
    for (const page of ["mailbox", "register", "forward/c3/health"])
      expect((await lab.curl("c2", `${lab.door("h1")}/.p2p/${page}`))[0]).toBe("401");
    expect(await lab.curl("h3", lab.url("h1", "/.p2p/forward/nobody/health"))).toEqual([
      "404",
      expect.stringContaining("unknown peer"),
    ]);
    // A relay forwards in its own name, so only voters may ask for that.
    expect((await lab.curl("c2", lab.url("h1", "/.p2p/forward/c3/health")))[0]).toBe("403");
    const registered = JSON.parse(
      (await lab.curl("c2", lab.url("h1", "/.p2p/register")))[1],
    ) as object;
    expect(registered).toEqual({
      peers: { c3: "mailbox", h1: "mailbox", h2: "mailbox", h3: "mailbox" },
    });
  });

  it("rejects large bodies for another node, and too many requests", async () => {
    await fleet.on("h3", "head -c 2M /dev/zero > /tmp/body");
    const large = ["--data-binary", "@/tmp/body", "-H", "Expect:"];
    expect((await lab.curl("h3", ...large, lab.url("h1", "/.p2p/forward/c3/health")))[0]).toBe(
      "413",
    );
    // The fragment is not sent; it only repeats the request.
    const many = `${lab.url("h1", "/.p2p/register")}#[1-80]`;
    expect(new Set(await lab.curlMany("c2", "%{http_code}", many))).toEqual(
      new Set(["200", "429"]),
    );
    expect((await lab.curl("c3", lab.url("h1", "/.p2p/register")))[0]).toBe("200");
  });

  it(`transfers ${MEGABYTES} MB intact, and is measured against the direct path`, async () => {
    await relayed.carry("relay", "c3");
    await relayed.carry("direct", "h3");
    await mesh.whole();
  });

  it("does the same over nats servers that the stack runs on relays", async () => {
    await relayed.offerBrokers();
    await relayed.switchTo("nats");
  });
});
