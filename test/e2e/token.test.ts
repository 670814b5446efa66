import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { describeUnless } from "../skip";
import { type LabFleet } from "./labFleet";
import { expectWaves, HOSTS, ONE_EACH, REFUSED, TokenFleet } from "./tokenFleet";

// The stand-in daemon refuses requests as the real one does; how long the real one takes after a restart to report its
// peers as alive again is not covered.

const why = whyNoLab(machineFacts());
const title = "the cluster token";

// The first run fills the cache: packages, base root, wheels.
jest.setTimeout(900_000);

describeUnless(why)(`${title}, behind path forwarders`, () => {
  let tokens: TokenFleet;
  let fleet: LabFleet;
  beforeAll(async () => {
    tokens = await TokenFleet.up("behind forwarders", { "p2p:requireAuth": false });
    fleet = tokens.fleet;
  });
  afterAll(() => (fleet as LabFleet | undefined)?.lab.down());

  it("is written to every host before it is required, and enabled in waves without an interruption", async () => {
    expect(await tokens.held()).toEqual(HOSTS.map(() => "planted-first-token"));
    expect(await tokens.posts()).not.toContain("refused");
    fleet.configure("p2p:requireAuth", true);
    const seen = await tokens.watch("switch", async () => {
      expect(await fleet.mustUp()).not.toMatch(/at once/);
    });
    expectWaves(seen);
    expect(seen.restarts).toEqual(ONE_EACH);
    expect(await tokens.posts()).toEqual(REFUSED);
    expect(await tokens.posts("planted-first-token")).not.toContain("refused");
    // 8770 listens on loopback only, and the forwarder requires a certificate.
    expect(await tokens.strangers(8770)).toEqual(HOSTS.map(() => "000"));
    expect((await fleet.pulumi("preview", "--expect-no-changes")).code).toBe(0);
  });
});
