import { LAB_ADDRESS } from "../../lab/fleet/network";
import { cleanUp } from "../components/features/paths/forwarders";
import { type Kind, ownServer } from "../components/features/relay/brokerServers";
import { onLab } from "../onLab";
import { recapWith } from "./failedChecks";
import { type LabFleet } from "./labFleet";
import { type MeshLab } from "./meshLab";
import { installServers, serversOf } from "./ownServers";
import { RelayedFleet, RELAYS, VOTERS } from "./relayedFleet";
import { type RelayLab } from "./relayLab";

jest.setTimeout(1_800_000);

const HIDDEN = ["c2", "c3", "c4"];
const HOSTS = [...VOTERS, ...HIDDEN];
/** Limit in seconds for regaining contact, at default settings. */
const MOST_SECONDS = 45;
/** Limit in MiB for the resident memory of a relay's forwarder under load. */
const MOST_MEMORY = 160;
/** Options of curl for a load that ends by itself. */
const LOAD = ["--parallel", "--parallel-immediate", "--parallel-max", "100", "-m", "15"];
const KINDS: readonly Kind[] = ["nats", "redis", "rabbitmq"];

onLab("a relay with faults", () => {
  const relayed = new RelayedFleet();
  const { measured } = relayed;
  let fleet: LabFleet;
  let mesh: MeshLab;
  let lab: RelayLab;
  /** The recoveries of the current test that took too long. */
  let late: string[];

  /** Waits for contact between two hidden hosts, and records how long that took. */
  async function recover(fault: string): Promise<void> {
    const seconds = await lab.contact("c2", "c3");
    measured[fault] = seconds;
    if (seconds > MOST_SECONDS) late.push(`${fault}: ${seconds} s`);
  }

  beforeAll(async () => {
    await relayed.start(HIDDEN);
    ({ fleet, mesh, lab } = relayed);
    await mesh.whole();
  });
  beforeEach(() => void (late = []));
  afterAll(async () => {
    await cleanUp();
    await relayed.down();
  });

  it("serves others while one host floods it and another one reads slowly", () =>
    lab.withTestServer("c3", "h3", async () => {
      // Over h1, the first relay of c3 and c4: c2 reads from c3 over a line that is slow from h1, c3 floods c4, and h3 reaches c4 meanwhile.
      const line = `ip saddr ${lab.address("h1")} ip daddr ${lab.address("c2")}`;
      await lab.cut(`${line} limit rate over 1 mbytes/second`);
      const reads = lab.curlMany(
        "c2",
        "%{size_download}",
        ...LOAD,
        `${lab.url("c3", "/files/data/large")}#[1-48]`,
      );
      const page = lab.url("h1", "/.p2p/register");
      const flood = `{${lab.url("c4", "/health")},${page}}#[1-2000]`;
      const statuses = lab.curlMany("c3", "%{http_code}", ...LOAD, flood);
      let isOver = false;
      const load = Promise.all([reads, statuses]).finally(() => (isOver = true));
      const served: string[] = [];
      while (!isOver) served.push((await lab.curl("h3", "-m", "10", lab.url("c4", "/health")))[0]);
      await load;
      await lab.cut();
      measured["MiB of the relay's forwarder at most"] = await lab.peakMemory("h1");
      expect(new Set(served)).toEqual(new Set(["200"]));
      expect([...new Set(await statuses)].sort()).toEqual(["200", "429", "503"]);
      expect(measured["MiB of the relay's forwarder at most"]).toBeLessThan(MOST_MEMORY);
    }));

  it("recovers in time from a restart, and from the loss of one of two relays", async () => {
    await mesh.whole();
    const before = await fleet.startTimes(HOSTS);
    for (const relay of RELAYS) {
      await lab.killForwarder(relay);
      await recover(`forwarder of ${relay} killed`);
    }
    for (const relay of RELAYS) {
      await lab.cutOff(relay);
      await recover(`${relay} dead`);
      await lab.cut();
      await mesh.whole();
    }
    expect(late).toEqual([]);
    expect(await fleet.startTimes(HOSTS)).toEqual(before);
  });

  /** State of the servers that a relay already had before ours were installed. */
  let own: string | undefined;
  it("installs servers on relays, beside existing ones", async () => {
    await relayed.offerBrokers();
    await installServers(fleet, "h1");
    own = await serversOf(fleet, "h1");
  });

  it.each(KINDS)(
    "carries traffic and recovers over %s servers that the stack runs on relays",
    async (kind) => {
      await relayed.switchTo(kind);
      const kill = `systemctl kill -s KILL ringrift-p2p-relay-${kind}`;
      await Promise.all(RELAYS.map((relay) => fleet.on(relay, kill)));
      await recover(`both ${kind} servers killed`);
      await lab.cutOff("h1");
      await recover(`h1 dead, ${kind}`);
      await lab.cut();
      await mesh.whole();
      expect(late).toEqual([]);
      expect(await serversOf(fleet, "h1")).toEqual(own);
    },
  );

  it.each(KINDS)("does the same over the user's own %s server", async (kind) => {
    const place = {
      address: LAB_ADDRESS,
      argv: (argv: readonly string[]) => fleet.lab.argv(argv),
    };
    const server = await ownServer(kind, place);
    fleet.configure("p2p:relay", { kind });
    await fleet.setSecret("p2p:relayUrl", server.url);
    await fleet.mustUp();
    // The relay is now the only path between the two.
    await lab.cutOff(...RELAYS);
    await recover(`relays dead, own ${kind}`);
    await relayed.carry(`own ${kind}`, "c3");
    await server.kill();
    await server.start();
    await recover(`own ${kind} killed`);
    await lab.cut();
    await mesh.whole();
    await server.kill();
    await recover(`own ${kind} dead`);
    expect(late).toEqual([]);
  });

  it("names a relay that is dead and a path that is filtered, in a yellow recap", async () => {
    await lab.cut(`ip daddr ${lab.address("h3")} tcp dport 8779`);
    const path = "path direct to h3: filtered";
    const relay = `relay \\S+ from ${[...HOSTS].sort().join(", ")}: refused`;
    const named = new RegExp(`^Fleet: yellow .* Not working:.* ${path} .* ${relay}`);
    expect(await recapWith(named, () => fleet.up())).toMatch(named);
    await lab.cut();
  });

  it("keeps a relay's own servers, and removes those of the stack", async () => {
    expect(await serversOf(fleet, "h1")).toEqual(own);
    const ours = "ls /opt/ringrift-p2p/tools; systemctl list-units --all 'ringrift-p2p-*'";
    expect(await fleet.on("h1", ours)).not.toMatch(
      /(nats|redis|rabbitmq)-server|relay-(nats|redis|rabbitmq)/,
    );
  });
});
