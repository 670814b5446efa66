/** A running fleet of three voters, two of which relay for containers that nobody can dial. */

import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { libraryTools } from "../../components/features/relay/libraries";
import { brokerFolder, fillBrokerCache, natsPin, packedVersion } from "../../lab/fleet/brokerCache";
import { MIRROR } from "../../lab/fleet/network";
import { silent } from "../../lab/fleet/progress";
import { type Kind } from "../components/features/relay/brokerServers";
import { Cuts } from "./cuts";
import { LabFleet } from "./labFleet";
import { addContainer, MeshLab } from "./meshLab";
import { preferLab } from "./preferLab";
import { RelayLab } from "./relayLab";
import { smallLab } from "./smallLab";

export const VOTERS = ["h1", "h2", "h3"];
export const RELAYS = ["h1", "h2"];
export const MEGABYTES = 100;

export class RelayedFleet {
  /** These three are set by `start`. */
  fleet!: LabFleet;
  mesh!: MeshLab;
  lab!: RelayLab;
  /** These figures are printed at the end. */
  readonly measured: Record<string, number | string> = {};
  /** SHA-256 of a request body that is stored on c2. */
  private sum = "";
  private readonly folder = mkdtempSync(join(tmpdir(), "relay-lab-"));

  /** @param hidden the containers, from c2 on */
  async start(hidden: readonly string[]): Promise<void> {
    const hosts = [...VOTERS, ...hidden];
    const files = smallLab(this.folder, { hosts: [...VOTERS, "c2"], voters: VOTERS });
    for (const [index, host] of hidden.slice(1).entries())
      addContainer(files, host, `10.77.0.${23 + index}`);
    this.fleet = await LabFleet.up(files);
    const { fleet } = this;
    preferLab(fleet.lab.id);
    this.mesh = new MeshLab(fleet, hosts, VOTERS);
    this.lab = new RelayLab(this.mesh, new Cuts(fleet.lab, "h3"), hidden);
    fleet.edit(["p2p_discovery", "methods"], ["direct", "relay"]);
    for (const host of RELAYS) fleet.edit(["hosts", host, "relay_capable"], true);
    for (const host of hidden) fleet.edit(["hosts", host, "nat_blocked"], true);
    fleet.edit(["hosts", "c2", "relay_primary"], "h2");
    fleet.edit(["hosts", "c2", "relay_secondary"], "h1");
    await this.lab.cut();
    fleet.configure("p2p:relay", "on");
    await fleet.stopQuickly(hosts);
    await fleet.mustUp();
    await this.mesh.learnAddresses();
    const body = `head -c ${MEGABYTES}000000 /dev/urandom > /tmp/body; sha256sum /tmp/body`;
    this.sum = (await fleet.on("c2", body)).split(" ")[0] ?? "";
  }

  async down(): Promise<void> {
    process.stdout.write(`relay: ${JSON.stringify(this.measured)}\n`);
    await (this.fleet as LabFleet | undefined)?.lab.down();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** The brokers' libraries on a host. */
  async wheelsOn(host: string): Promise<string[]> {
    const files = await this.fleet.on(host, "ls /opt/ringrift-p2p/bin || true");
    return files.match(/\S+\.whl/g)?.sort() ?? [];
  }

  /** Sends a large body and many small requests from c2 to a host. @param path label of the measurements */
  async carry(path: string, host: string): Promise<void> {
    await this.lab.withTestServer(host, "c2", async () => {
      const began = Date.now();
      const words = [
        "-X",
        "POST",
        "-H",
        "Expect:",
        "-T",
        "/tmp/body",
        this.lab.url(host, "/work/complete"),
      ];
      const [status, body] = await this.lab.curl("c2", ...words);
      const seconds = (Date.now() - began) / 1000;
      expect([status, body]).toEqual(["200", `${MEGABYTES}000000 ${this.sum}`]);
      this.measured[`MB/s, ${path}`] = Math.round(MEGABYTES / seconds);
      // One connection for all requests, like the daemon's.
      const url = `${this.lab.url(host, "/health")}?[1-200]`;
      const times = (await this.lab.curlMany("c2", "%{time_total}", url)).map(Number);
      const sorted = times.sort((a, b) => a - b);
      const at = (share: number) =>
        Math.round((sorted[Math.floor(sorted.length * share)] ?? NaN) * 1e4) / 10;
      this.measured[`GET in ms, median and p99, ${path}`] = `${at(0.5)} ${at(0.99)}`;
    });
  }

  /** Lets the relays download the servers of every kind. */
  async offerBrokers(): Promise<void> {
    const { fleet } = this;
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

  /** Lets the stack run servers of this kind on the relays, and checks that they carry the containers' traffic. */
  async switchTo(kind: Kind): Promise<void> {
    const { fleet } = this;
    const pin = kind === "nats" ? natsPin() : { version: packedVersion(`${kind}-server`) };
    fleet.configure("p2p:relay", { kind, [kind]: pin });
    expect(await fleet.mustUp()).not.toContain("Not working");
    expect(await fleet.steps()).toEqual([]);
    expect(await this.wheelsOn("c2")).toEqual(
      libraryTools(kind)
        .map(({ name }) => name)
        .sort(),
    );
    this.measured[`first contact, ${kind}`] = await this.lab.contact("c2", "c3");
    await this.carry(kind, "c3");
  }
}
