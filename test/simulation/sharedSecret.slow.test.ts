/** A stack that an earlier release has left with the forwarders' shared secret gets certificates. */

import { IDENTITY_FILE, ROOTS } from "../../components/features/identity/part";
import { sha256 } from "../../components/host/digest";
import { FORWARDER_SERVICE, SETTINGS } from "../../components/host/forwarderNames";
import { SUDO_REFUSED } from "../../components/host/sudoPassword";
import { fingerprintOf } from "../../lab/simulation/facts";
import { NO_FORWARDERS, SimulatedStack, sourceAt, withoutWaiting } from "./stack";

withoutWaiting();

const HOSTS = ["h1", "h2", "h3", "h4", "h5"];
const SECRET_FILE = "/etc/ringrift/fleet-secret";
const SHARED = { fleetSecret: "the planted shared secret", identitySecret: undefined };

/** Turns a running fleet into one whose hosts have the shared secret, and whose state has no certificates. */
async function withSharedSecret(stack = new SimulatedStack(HOSTS)): Promise<SimulatedStack> {
  stack.settings = { source: sourceAt(1) };
  await stack.up();
  Reflect.deleteProperty(stack.outputs, "identity");
  for (const host of HOSTS.map((name) => stack.hosts.host(name))) {
    if (!host.prepared) continue;
    const own = JSON.parse(host.text(SETTINGS) ?? "") as object;
    const text = JSON.stringify({ ...own, identity: undefined, secretFile: SECRET_FILE });
    host.prepared = {
      ...host.prepared,
      files: host.prepared.files
        .filter(({ path }) => path !== ROOTS)
        .map((file) => (file.path === SETTINGS ? { ...file, text, digest: sha256(text) } : file)),
      services: host.prepared.services.map((one) =>
        one.name === FORWARDER_SERVICE ? { ...one, digest: "of the earlier release" } : one,
      ),
    };
    host.secrets = host.secrets.map((file) =>
      file.path === IDENTITY_FILE
        ? { ...file, path: SECRET_FILE, content: SHARED.fleetSecret, digest: "shared" }
        : file,
    );
  }
  return stack;
}

/** Returns the hosts that have a certificate, and no shared secret. */
const certified = ({ hosts }: SimulatedStack): string[] =>
  HOSTS.filter((name) => fingerprintOf(hosts.host(name)) && !hosts.host(name).text(SECRET_FILE));

describe("a setting for the shared secret", () => {
  const RM = "pulumi config rm p2p:";

  it("stops a preview and an up before they change anything, and names the steps", async () => {
    const stack = await withSharedSecret();
    Object.assign(stack.settings, SHARED, { identity: false });
    const steps = [
      `${RM}fleetSecret --stack test`,
      `${RM}identity --stack test`,
      "npx fleet secrets --stack test\nThen run up on all hosts. Nodes lose contact",
    ].join("\n  ");
    await expect(stack.preview()).rejects.toThrow(steps);
    await expect(stack.up()).rejects.toThrow(steps);
    expect([stack.hosts.calls, certified(stack)]).toEqual([[], []]);
  });

  it.each([
    [{ fleetSecret: "left over" }, /rm p2p:fleetSecret --stack test$/],
    [{ identity: "required" }, /rm p2p:identity --stack test$/],
    [{ identity: "both" }, /rm p2p:identity --stack test$/],
    [{ identity: "off", ...NO_FORWARDERS }, /rm p2p:identity --stack test$/],
    [{ joinAccess: "{}" }, /rm p2p:joinAccess --stack test\nA stack can no longer join/],
  ])("only has to go from a fleet that needs no migration: %j", async (settings, steps) => {
    const stack = new SimulatedStack(["h1"]);
    // This is the default in an earlier Pulumi.yaml.
    stack.settings = { identity: "" };
    await stack.up();
    Object.assign(stack.settings, settings);
    await expect(stack.up()).rejects.toThrow(steps);
  });

  it("does not stop an uninstall, which removes the secret and stores nothing of it", async () => {
    const stack = await withSharedSecret();
    Object.assign(stack.settings, SHARED, { identity: "off", state: "absent" });
    const { recap, outputs } = await stack.up();
    expect(recap.light).toBe("green");
    expect(HOSTS.flatMap((name) => stack.hosts.host(name).secrets)).toEqual([]);
    expect(JSON.stringify(outputs)).not.toContain("planted");
  });
});

describe("without that setting", () => {
  it("one up gives every host its certificate, and restarts no daemon", async () => {
    const stack = await withSharedSecret();
    const { recap } = await stack.up();
    expect([recap.light, certified(stack), stack.hosts.started]).toEqual(["green", HOSTS, []]);
    expect(await stack.pending()).toEqual([]);
  });

  it("a run on some hosts changes none, because it would cut off the others", async () => {
    const stack = await withSharedSecret();
    const { said } = await stack.up({ P2P_LIMIT: "h1,h2" });
    expect(said).toContain("the nodes' certificates change; no host is changed");
    expect(certified(stack)).toEqual([]);
    await stack.up();
    expect(certified(stack)).toEqual(HOSTS);
  });

  it("a Mac that leads and an unreachable host are named, and hold nobody back", async () => {
    const stack = new SimulatedStack(HOSTS);
    stack.edit("h1", { p2p_managed: "installer", supervisor: "launchd" });
    stack.hosts.moreFacts = (name) => (name === "h1" ? { init: "launchd" } : {});
    stack.hosts.run = () =>
      Promise.resolve({ ok: true, milliseconds: 1, stdout: "", stderr: "", code: SUDO_REFUSED });
    await withSharedSecret(stack);
    // In the last run, its peers have seen the Mac run, and its folder had the shared secret.
    const mac = stack.outputs.hosts?.["h1"];
    const folder = { ...mac?.folder, digest: "of the earlier release" };
    Object.assign(mac ?? {}, { state: "healthy", deployed: undefined, folder });
    stack.hosts.faults.set("h5", "no SSH");
    const { recap, said } = await stack.up();
    expect(certified(stack)).toEqual(["h2", "h3", "h4"]);
    const codes = recap.conditions?.map(({ code }) => code).sort();
    // The others have no leader until the Mac is installed again.
    expect(codes).toEqual([
      "certificate-missing",
      "member-outdated",
      "no-single-leader",
      "unreachable",
    ]);
    expect(said).toContain("not known to have a certificate that works: h5");
    expect(said).toContain("npx fleet install h1");
    stack.hosts.faults.clear();
    await stack.up({ P2P_LIMIT: "h5" });
    expect([certified(stack), stack.hosts.started]).toEqual([HOSTS.slice(1), []]);
  });
});
