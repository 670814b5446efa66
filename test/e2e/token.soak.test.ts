import { createHmac } from "node:crypto";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { describeUnless } from "../skip";
import { type LabFleet } from "./labFleet";
import { expectWaves, HOSTS, ONE_EACH, REFUSED, TokenFleet } from "./tokenFleet";

const why = whyNoLab(machineFacts());
const title = "the cluster token";

/** Path of a token file on a host: named by the token's keyed digest. */
const tokenFile = (token: string): string => {
  const digest = createHmac("sha256", token).update("p2p cluster token").digest("hex");
  return `/etc/ringrift/cluster-token-${digest.slice(0, 8)}`;
};

describeUnless(why)(`${title}, behind path forwarders`, () => {
  let tokens: TokenFleet;
  let fleet: LabFleet;
  beforeAll(async () => {
    tokens = await TokenFleet.up("behind forwarders", { "p2p:requireAuth": true });
    fleet = tokens.fleet;
  });
  afterAll(() => (fleet as LabFleet | undefined)?.lab.down());

  it("is rotated without an interruption, also when a wave fails and a later run continues", async () => {
    // The drop-in applies to all services, because the agent would remove one for the daemon's own unit.
    const folder = "/etc/systemd/system/service.d";
    const file = tokenFile("planted-second-token");
    const isOther = "[ %n != ringrift-p2p-node.service ]";
    const stop = `${isOther} || ! grep -q ${file} /opt/ringrift-p2p/current/release.json`;
    // The order is s2, s3, and last the leader, s1.
    await fleet.on(
      "s3",
      `mkdir ${folder} && printf '[Service]\\n%s\\n' 'ExecStartPre=/bin/sh -c "${stop}"' > ${folder}/test.conf && systemctl daemon-reload`,
    );
    await fleet.setSecret("p2p:clusterToken", "planted-second-token");
    const broken = await tokens.watch("a rotation that breaks off", async () => {
      expect((await fleet.up()).code).not.toBe(0);
    });
    expectWaves(broken);
    expect(await tokens.posts("planted-second-token")).toEqual(["refused", "let in", "refused"]);
    expect(await tokens.posts("planted-first-token")).toEqual(["let in", "refused", "let in"]);
    await fleet.on("s3", `rm -r ${folder} && systemctl daemon-reload`);
    const seen = await tokens.watch("the rotation goes on", () => fleet.mustUp());
    expectWaves(seen);
    expect(seen.restarts).toEqual({ s1: 1, s2: 0, s3: 1 });
    expect(await tokens.posts("planted-first-token")).toEqual(REFUSED);
    expect(await tokens.posts("planted-second-token")).not.toContain("refused");
    expect(await tokens.held()).toEqual(HOSTS.map(() => "planted-second-token"));
    expect((await fleet.pulumi("preview", "--expect-no-changes")).code).toBe(0);
  });

  it("is disabled without an interruption", async () => {
    fleet.configure("p2p:requireAuth", false);
    const seen = await tokens.watch("turning off", () => fleet.mustUp());
    expectWaves(seen);
    expect(seen.restarts).toEqual(ONE_EACH);
    expect(await tokens.posts()).not.toContain("refused");
  });
});

describeUnless(why)(`${title}, without path forwarders`, () => {
  let tokens: TokenFleet;
  let fleet: LabFleet;
  beforeAll(async () => {
    tokens = await TokenFleet.up("without forwarders", { "p2p:paths": { enabled: false } });
    fleet = tokens.fleet;
  });
  afterAll(() => (fleet as LabFleet | undefined)?.lab.down());

  it("is required by all daemons at once, and the run warns about the interruption", async () => {
    fleet.configure("p2p:requireAuth", true);
    let said = "";
    const seen = await tokens.watch("switch", async () => (said = await fleet.mustUp()));
    expect(said).toContain(
      "the cluster token is switched by all daemons at once, since p2p:paths is off",
    );
    expect(seen.restarts).toEqual(ONE_EACH);
    expect(await tokens.posts()).toEqual(REFUSED);
    expect(await tokens.strangers(8770)).toEqual(HOSTS.map(() => "401"));
    expect((await fleet.pulumi("preview", "--expect-no-changes")).code).toBe(0);
  });

  it("is rotated by all daemons at once; the old one is rejected and deleted", async () => {
    await fleet.setSecret("p2p:clusterToken", "planted-second-token");
    await tokens.watch("rotation", () => fleet.mustUp());
    expect(await tokens.posts("planted-first-token")).toEqual(REFUSED);
    expect(await tokens.posts("planted-second-token")).not.toContain("refused");
    const left = HOSTS.map((host) =>
      fleet.on(host, "grep -rl planted-first-token /etc /opt/ringrift-p2p || true"),
    );
    expect(await Promise.all(left)).toEqual(HOSTS.map(() => ""));
  });
});
