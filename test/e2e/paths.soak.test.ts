import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { onLab } from "../onLab";
import { EDGE, tailnet } from "./cuts";
import { lastRecap } from "./failedChecks";
import { LabFleet } from "./labFleet";
import { addContainer, MeshLab } from "./meshLab";
import { Observer, restarts, summary, withoutQuorum } from "./observer";
import { PathTrials } from "./pathTrials";
import { preferLab } from "./preferLab";
import { smallLab } from "./smallLab";

// The paths have their default settings, because test/bench/README.md states the times that this file prints.

jest.setTimeout(1_800_000);

const VOTERS = ["h1", "h2", "h3", "h4", "h5"];
const HOSTS = [...VOTERS, "h6", "c1", "c2", "c3"];

onLab("paths between nine hosts", () => {
  let fleet: LabFleet;
  let mesh: MeshLab;
  let trials: PathTrials;
  const folder = mkdtempSync(join(tmpdir(), "paths-lab-"));

  /** Runs `up` and checks that each of these daemons restarts once. @returns polls without a quorum */
  const watchedUp = async (hosts: readonly string[], what: string) => {
    const observer = Observer.start(fleet.lab, hosts, "loopback");
    expect(await observer.seen(hosts.length, 60_000)).toBe(true);
    await fleet.mustUp();
    const samples = await observer.stop();
    const quorum = Math.floor(VOTERS.length / 2) + 1;
    process.stdout.write(`paths: ${what}: ${summary(samples, VOTERS, quorum)}\n`);
    expect(restarts(samples)).toEqual(Object.fromEntries(hosts.map((host) => [host, 1])));
    return withoutQuorum(samples, VOTERS, quorum);
  };

  beforeAll(async () => {
    const hosts = HOSTS.filter((host) => host !== "c3");
    const files = smallLab(folder, { hosts, voters: VOTERS });
    addContainer(files, "c3", "10.77.0.23");
    fleet = await LabFleet.up({ ...files, paths: false, with: ["tailnet", "cloudflare"] });
    preferLab(fleet.lab.id);
    mesh = new MeshLab(fleet, HOSTS, VOTERS);
    trials = new PathTrials(mesh);
    await fleet.stopQuickly(HOSTS);
    await fleet.mustUp();
  });
  afterAll(async () => {
    await fleet?.lab.down();
    rmSync(folder, { recursive: true, force: true });
    process.stdout.write(`paths: seconds ${JSON.stringify(trials?.measured)}\n`);
  });

  it("are given to a running fleet with one restart of each daemon, in waves", async () => {
    await trials.switchOn();
    expect(await watchedUp(HOSTS, "switched on")).toEqual([]);
    expect((await lastRecap(fleet)).failedChecks).toBeUndefined();
    expect(await fleet.steps()).toEqual([]);
  });

  it("give every node one address that is the same on all hosts, and one leader", async () => {
    await mesh.learnAddresses();
    await trials.beginWatch();
    await trials.cut("nothing cut", []);
  });

  it("fail over to the tunnel and back after any cut, without a restart and without a dead node", async () => {
    const before = await fleet.startTimes(HOSTS);
    const [from, to] = [{ from: trials.cuts.address("h2") }, { to: trials.cuts.address("h2") }];
    await trials.cut("tailnet cut, from one host", tailnet(from));
    await trials.cut("tailnet cut, to one host", tailnet(to));
    await trials.cut("tailnet cut, for one host", [...tailnet(from), ...tailnet(to)]);
    await trials.cut("edge cut", EDGE);
    await trials.cut("tailnet cut, for all", tailnet());
    for (const seconds of [0, 120]) await trials.cutBoth(seconds);
    await trials.cut("all back", []);
    expect(await fleet.startTimes(HOSTS)).toEqual(before);
  });

  it("change a path at most once for ten flaps in a minute", async () => {
    expect(await mesh.allOn("tailscale")).toBe(true);
    const { from, to } = { from: trials.cuts.address("c2"), to: trials.cuts.address("c2") };
    const moves = async () =>
      (await Promise.all(HOSTS.map(mesh.events))).map((events) =>
        events.filter(({ what }) => what === "active"),
      );
    const before = await moves();
    for (let flap = 0; flap < 10; flap += 1) {
      await trials.cuts.set(...tailnet({ from }), ...tailnet({ to }));
      await sleep(3_000);
      await trials.cuts.set();
      await sleep(3_000);
    }
    const changes = (await moves()).flatMap((events, index) => {
      const fresh = events.slice(before[index]?.length ?? 0);
      return HOSTS.map((peer) => fresh.filter((event) => event.peer === peer).length);
    });
    trials.measured["most changes of a path in ten flaps"] = Math.max(...changes);
    expect(Math.max(...changes)).toBeLessThanOrEqual(1);
  });

  it("lose a bare container's forwarder at the cost of one repeated request", () =>
    trials.loseForwarder("c2"));

  it("never showed another address, another leader or a dead node", () =>
    trials.expectNothingSeen());

  it("let a host go without a restart of any other daemon", async () => {
    const others = HOSTS.filter((host) => host !== "c3");
    const before = await fleet.startTimes(others);
    const pids = await trials.forwarders(others);
    fleet.edit(["hosts", "c3", "status"], "retired");
    await fleet.mustUp();
    expect(await fleet.startTimes(others)).toEqual(before);
    expect(await trials.forwarders(others)).toEqual(pids);
  });

  it("are taken away again with one restart of each daemon, all at once", async () => {
    const others = HOSTS.filter((host) => host !== "c3");
    // Without forwarders the voters need reachable addresses of their own.
    fleet.edit(["p2p_discovery", "methods"], undefined);
    fleet.configure("p2p:paths", { enabled: false });
    expect(await watchedUp(others, "switched off")).not.toEqual([]);
    for (const host of others) expect([host, await mesh.summary(host)]).toEqual([host, undefined]);
  });
});
