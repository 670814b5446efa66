import { decideMode } from "../../../../components/features/identity/mode";
import { decideSerial } from "../../../../components/features/identity/serial";
import { readSettings } from "../../../../components/fleet/settings/fleetSettings";

describe("the settings", () => {
  const read = (given: Record<string, string>) =>
    readSettings({ names: Object.keys(given), get: (name) => given[name] });
  const paths = '{"enabled": true}';

  it.each([
    [{ identity: "required", fleetSecret: "", paths }, /needs p2p:identitySecret/],
    [{ identity: "both", fleetSecret: "", paths }, /needs p2p:identitySecret/],
    [{ identity: "required", identitySecret: "" }, /needs the path forwarders/],
    [{ identity: "both", identitySecret: "", paths }, /needs p2p:fleetSecret/],
    [{ identity: "on" }, /expected one of off, both, required/],
    [{ identity: "off", identitySecret: "", paths }, /p2p:fleetSecret to be set/],
  ])("refuse %j", (given, why) => {
    const { mistakes, missing } = read(given);
    expect([...mistakes, ...missing]).toEqual([expect.stringMatching(why)]);
  });

  it("need no fleet secret for required, and read YAML's false as off", () => {
    const { settings, mistakes, missing } = read({ identitySecret: "", relay: "on" });
    expect([settings.paths !== null, mistakes, missing]).toEqual([true, [], []]);
    expect(read({ identity: "false" }).settings.identity).toBe("off");
  });
});

describe("the mode, where it is not set", () => {
  const all = { hasIdentitySecret: true, hasFleetSecret: true, hasPaths: true };
  const decide = (changes: object) =>
    decideMode(null, { ...all, last: undefined, hasHosts: false, ...changes });

  it.each([
    ["a new stack", {}, "required"],
    ["a running fleet that gains the secret", { hasHosts: true }, "both"],
    ["the second run of a new stack", { hasHosts: true, last: "required" }, "required"],
    ["the second run of a migration", { hasHosts: true, last: "both" }, "both"],
    ["a fleet without the fleet's secret", { hasHosts: true, hasFleetSecret: false }, "required"],
  ])("for %s", (_, changes, mode) => expect(decide(changes)).toMatchObject({ mode }));

  it("is off without the secret or without paths, and says so", () => {
    expect(decide({ hasIdentitySecret: false })).toEqual({
      mode: "off",
      note: expect.stringContaining("p2p:identitySecret is not set"),
    });
    expect(decide({ hasPaths: false })).toEqual({
      mode: "off",
      warning: expect.stringContaining("p2p:paths.enabled"),
    });
  });

  it.each(["hasIdentitySecret", "hasPaths"])("never falls back silently without %s", (key) => {
    expect(decide({ [key]: false, last: "required" })).toEqual({
      error: expect.stringContaining("set p2p:identity to off"),
    });
  });
});

describe("the serial", () => {
  const NOW = 2_000_000_000;
  const last = { digest: "a", serial: NOW - 100 };
  const worker = (serial: number) => ({ serial, isVoter: false });

  it("stays while the list does, also if some hosts are behind", () => {
    expect(decideSerial("a", last, [worker(last.serial), worker(5)], NOW)).toBe(last.serial);
  });

  it("rises with a change, without memory, and within one second", () => {
    expect(decideSerial("b", last, [], NOW)).toBe(NOW);
    expect(decideSerial("a", undefined, [], NOW)).toBe(NOW);
    expect(decideSerial("b", { digest: "a", serial: NOW }, [], NOW)).toBe(NOW + 1);
  });

  it("outranks the list of a run that left no outputs", () => {
    expect(decideSerial("a", last, [worker(NOW - 50)], NOW)).toBe(NOW);
    expect(decideSerial("a", last, [{ serial: NOW + 60, isVoter: true }], NOW)).toBe(NOW + 61);
  });

  it("cannot be exhausted by a host", () => {
    const reported = [worker(NOW + 60), { serial: Number.MAX_SAFE_INTEGER, isVoter: true }];
    expect(decideSerial("a", last, reported, NOW)).toBe(last.serial);
  });
});
