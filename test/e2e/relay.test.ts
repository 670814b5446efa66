import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { libraryTools } from "../../components/relay/libraries";
import { brokerFolder, fillBrokerCache, natsPin, packedVersion } from "../../lab/fleet/brokerCache";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { LAB_ADDRESS, MIRROR } from "../../lab/fleet/network";
import { silent } from "../../lab/fleet/progress";
import { type Kind, ownServer } from "../components/relay/brokerServers";
import { cleanUp } from "../components/paths/forwarders";
import { Cuts } from "./cuts";
import { lastRecap, recapWith } from "./failedChecks";
import { LabFleet } from "./labFleet";
import { addContainer, MeshLab } from "./meshLab";
import { installServers, serversOf } from "./ownServers";
import { preferLab } from "./preferLab";
import { RelayLab } from "./relayLab";
import { smallLab } from "./smallLab";
import { isSoak } from "./soak";

// Two minimal containers with outgoing connections only, without tailnet and tunnels: their daemons see each other over
// each kind of relay. A provider's real NAT and the real daemon are not covered.

const why = whyNoLab(machineFacts());
const onLab = why === null ? describe : describe.skip;
const title = why === null ? "a relay" : `a relay (skipped here: ${why})`;
jest.setTimeout(1_800_000);

const VOTERS = ["h1", "h2", "h3"];
const RELAYS = ["h1", "h2"];
const HIDDEN = ["c2", "c3", "c4"];
const HOSTS = [...VOTERS, ...HIDDEN];
/** Limit in seconds for regaining contact, at default settings. */
const MOST_SECONDS = 45;
const MEGABYTES = 100;
/** Limit in MiB for the resident memory of a relay's forwarder under load. */
const MOST_MEMORY = 160;
/** Options of curl for a load that ends by itself. */
const LOAD = ["--parallel", "--parallel-immediate", "--parallel-max", "100", "-m", "15"];
const KINDS: readonly Kind[] = ["nats", "redis", "rabbitmq"];

onLab(title, () => {
  let fleet: LabFleet;
  let mesh: MeshLab;
  let lab: RelayLab;
  /** SHA-256 of a request body that is stored on c2. */
  let sum: string;
  const folder = mkdtempSync(join(tmpdir(), "relay-lab-"));
  const measured: Record<string, number | string> = {};

  /** Relays of each host, according to `fleet plan`. */
  const mailboxes = async (): Promise<Record<string, string[]>> => {
    const { stdout } = await fleet.command("plan", "--stack", "lab", "--json");
    const { hosts } = JSON.parse(stdout) as { hosts: Record<string, { mailboxes: string[] }> };
    return Object.fromEntries(Object.entries(hosts).map(([name, host]) => [name, host.mailboxes]));
  };
  /** The brokers' libraries on a host. */
  const wheelsOn = async (host: string): Promise<string[]> =>
    (await fleet.on(host, "ls /opt/ringrift-p2p/bin || true")).match(/\S+\.whl/g)?.sort() ?? [];
  /** Measurements above the limit so far. */
  const late = () =>
    Object.entries(measured).filter(
      ([name, value]) => /killed|dead/.test(name) && Number(value) > MOST_SECONDS,
    );
  /** Sends a large body and many small requests from c2 to a host. @param path label of the measurements */
  const carry = (path: string, host: string): Promise<void> =>
    lab.withTestServer(host, "c2", async () => {
      const began = Date.now();
      const words = [
        "-X",
        "POST",
        "-H",
        "Expect:",
        "-T",
        "/tmp/body",
        lab.url(host, "/work/complete"),
      ];
      const [status, body] = await lab.curl("c2", ...words);
      const seconds = (Date.now() - began) / 1000;
      expect([status, body]).toEqual(["200", `${MEGABYTES}000000 ${sum}`]);
      measured[`MB/s, ${path}`] = Math.round(MEGABYTES / seconds);
      // One connection for all requests, like the daemon's.
      const url = `${lab.url(host, "/health")}?[1-200]`;
      const times = (await lab.curlMany("c2", "%{time_total}", url)).map(Number);
      const sorted = times.sort((a, b) => a - b);
      const at = (share: number) =>
        Math.round((sorted[Math.floor(sorted.length * share)] ?? NaN) * 1e4) / 10;
      measured[`GET in ms, median and p99, ${path}`] = `${at(0.5)} ${at(0.99)}`;
    });

  beforeAll(async () => {
    const files = smallLab(folder, { hosts: [...VOTERS, "c2"], voters: VOTERS });
    addContainer(files, "c3", "10.77.0.23");
    addContainer(files, "c4", "10.77.0.24");
    fleet = await LabFleet.up(files);
    preferLab(fleet.lab.id);
    mesh = new MeshLab(fleet, HOSTS, VOTERS);
    lab = new RelayLab(mesh, new Cuts(fleet.lab, "h3"), HIDDEN);
    fleet.edit(["p2p_discovery", "methods"], ["direct", "relay"]);
    for (const host of RELAYS) fleet.edit(["hosts", host, "relay_capable"], true);
    for (const host of HIDDEN) fleet.edit(["hosts", host, "nat_blocked"], true);
    fleet.edit(["hosts", "c2", "relay_primary"], "h2");
    fleet.edit(["hosts", "c2", "relay_secondary"], "h1");
    await lab.cut();
    await fleet.setSecret("p2p:identitySecret", "planted-identity-secret-of-the-lab");
    fleet.configure("p2p:relay", "on");
    await fleet.mustUp();
    await fleet.stopQuickly(HOSTS);
    await mesh.learnAddresses();
    const body = `head -c ${MEGABYTES}000000 /dev/urandom > /tmp/body; sha256sum /tmp/body`;
    sum = (await fleet.on("c2", body)).split(" ")[0] ?? "";
  });
  afterAll(async () => {
    process.stdout.write(`relay: ${JSON.stringify(measured)}\n`);
    await cleanUp();
    await fleet?.lab.down();
    rmSync(folder, { recursive: true, force: true });
  });

  it("converges in one run, and the plan shows which hosts depend on which relay", async () => {
    expect((await lastRecap(fleet)).failedChecks).toBeUndefined();
    expect(await fleet.steps()).toEqual([]);
    expect(await wheelsOn("c2")).toEqual([]);
    expect(await mailboxes()).toEqual({
      ...{ h1: [], h2: [], h3: [] },
      ...{ c2: ["h2", "h1"], c3: ["h1", "h2"], c4: ["h1", "h2"] },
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
      peers: { c3: "mailbox", c4: "mailbox", h1: "mailbox", h2: "mailbox", h3: "mailbox" },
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

  if (isSoak)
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
        while (!isOver)
          served.push((await lab.curl("h3", "-m", "10", lab.url("c4", "/health")))[0]);
        await load;
        await lab.cut();
        measured["MiB of the relay's forwarder at most"] = await lab.peakMemory("h1");
        expect(new Set(served)).toEqual(new Set(["200"]));
        expect([...new Set(await statuses)].sort()).toEqual(["200", "429", "503"]);
        expect(measured["MiB of the relay's forwarder at most"]).toBeLessThan(MOST_MEMORY);
      }));

  it(`transfers ${MEGABYTES} MB intact, and is measured against the direct path`, async () => {
    await carry("relay", "c3");
    await carry("direct", "h3");
    expect(await fleet.steps()).toEqual([]);
    await mesh.whole();
  });

  if (isSoak)
    it("recovers in time from a restart, and from the loss of one of two relays", async () => {
      const before = await fleet.startTimes(HOSTS);
      for (const relay of RELAYS) {
        await lab.killForwarder(relay);
        measured[`forwarder of ${relay} killed`] = await lab.contact("c2", "c3");
      }
      for (const relay of RELAYS) {
        await lab.cutOff(relay);
        measured[`${relay} dead`] = await lab.contact("c2", "c3");
        await lab.cut();
        await mesh.whole();
      }
      expect(late()).toEqual([]);
      expect(await fleet.startTimes(HOSTS)).toEqual(before);
    });

  async function offerBrokers(): Promise<void> {
    await fillBrokerCache(silent);
    const mirrored = (name: string) => join(fleet.lab.directory.mirror(), name);
    symlinkSync(join(brokerFolder(), "nats-io"), mirrored("nats-io"));
    symlinkSync(join(brokerFolder(), "debs"), mirrored("brokers"));
    const source = `deb [trusted=yes] ${MIRROR}/brokers/ ./`;
    for (const relay of RELAYS)
      await fleet.on(relay, `echo '${source}' > /etc/apt/sources.list.d/brokers.list`);
    fleet.configure("p2p:mirror", MIRROR);
    await fleet.setSecret("p2p:relaySecret", "planted-relay-secret-of-the-lab");
  }

  /** State of the servers that a relay already had before ours were installed. */
  let own: string | undefined;
  if (isSoak)
    it("installs servers on relays, beside existing ones", async () => {
      await offerBrokers();
      await installServers(fleet, "h1");
      own = await serversOf(fleet, "h1");
    });

  for (const kind of KINDS)
    if (isSoak || kind === "nats")
      it(`does the same over ${kind} servers that the stack runs on relays`, async () => {
        if (own === undefined) await offerBrokers();
        const pin = kind === "nats" ? natsPin() : { version: packedVersion(`${kind}-server`) };
        fleet.configure("p2p:relay", { kind, [kind]: pin });
        expect(await fleet.mustUp()).not.toContain("Not working");
        expect(await fleet.steps()).toEqual([]);
        expect(await wheelsOn("c2")).toEqual(
          libraryTools(kind)
            .map(({ name }) => name)
            .sort(),
        );
        measured[`first contact, ${kind}`] = await lab.contact("c2", "c3");
        await carry(kind, "c3");
        if (!isSoak) return;
        const kill = `systemctl kill -s KILL ringrift-p2p-relay-${kind}`;
        await Promise.all(RELAYS.map((relay) => fleet.on(relay, kill)));
        measured[`both ${kind} servers killed`] = await lab.contact("c2", "c3");
        await lab.cutOff("h1");
        measured[`h1 dead, ${kind}`] = await lab.contact("c2", "c3");
        await lab.cut();
        await mesh.whole();
        expect(late()).toEqual([]);
        expect(await serversOf(fleet, "h1")).toEqual(own);
      });

  if (isSoak)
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
      measured[`relays dead, own ${kind}`] = await lab.contact("c2", "c3");
      await carry(`own ${kind}`, "c3");
      await server.kill();
      await server.start();
      measured[`own ${kind} killed`] = await lab.contact("c2", "c3");
      await lab.cut();
      await mesh.whole();
      await server.kill();
      measured[`own ${kind} dead`] = await lab.contact("c2", "c3");
      expect(late()).toEqual([]);
    });

  if (isSoak)
    it("names a relay that is dead and a path that is filtered, in a yellow recap", async () => {
      await lab.cut(`ip daddr ${lab.address("h3")} tcp dport 8779`);
      const path = "path direct to h3: filtered";
      const relay = `relay \\S+ from ${[...HOSTS].sort().join(", ")}: refused`;
      const named = new RegExp(`^Fleet: yellow .* Not working:.* ${path} .* ${relay}`);
      expect(await recapWith(named, () => fleet.up())).toMatch(named);
      await lab.cut();
    });

  if (isSoak)
    it("keeps a relay's own servers, and removes those of the stack", async () => {
      expect(await serversOf(fleet, "h1")).toEqual(own);
      const ours = "ls /opt/ringrift-p2p/tools; systemctl list-units --all 'ringrift-p2p-*'";
      expect(await fleet.on("h1", ours)).not.toMatch(
        /(nats|redis|rabbitmq)-server|relay-(nats|redis|rabbitmq)/,
      );
    });
});
