import { readSettings } from "../../../../../components/fleet/settings/fleetSettings";
import { readRelay } from "../readers";

function read(raw: unknown) {
  const mistakes: string[] = [];
  const settings = readRelay(raw, (key, expected, got) => {
    mistakes.push(`${key}: expected ${expected}, got ${JSON.stringify(got)}`);
  });
  return { settings, mistakes };
}

const SHA = "a".repeat(64);
const NATS = { version: "2.10.29", sha256: { x86_64: SHA } };

describe("readRelay", () => {
  it.each([undefined, "off", false, { enabled: false }])("is off for %j", (raw) => {
    expect(read(raw)).toEqual({ settings: null, mistakes: [] });
  });

  it.each(["on", true, {}, { kind: "own" }])("uses the fleet's own relays for %j", (raw) => {
    expect(read(raw)).toEqual({
      settings: { kind: "own", nats: null, redis: null, rabbitmq: null, port: 8776 },
      mistakes: [],
    });
  });

  it("can be a NATS server: the user's own, or one that relays run", () => {
    expect(read({ kind: "nats" }).settings).toMatchObject({ kind: "nats", nats: null });
    expect(read({ kind: "nats", nats: NATS, port: 4222 })).toEqual({
      settings: {
        kind: "nats",
        port: 4222,
        redis: null,
        rabbitmq: null,
        nats: { version: "2.10.29", sha256: { x86_64: SHA, aarch64: null } },
      },
      mistakes: [],
    });
  });

  it.each([
    ["maybe", 'relay: expected open, on, off or a mapping with kind, got "maybe"'],
    [["own"], 'relay: expected open, on, off or a mapping with kind, got ["own"]'],
    [{ enabled: "yes" }, 'relay.enabled: expected true or false, got "yes"'],
    [
      { kind: "carrier pigeon" },
      'relay.kind: expected one of own, nats, redis, rabbitmq, got "carrier pigeon"',
    ],
    [
      { kinds: "own" },
      'relay: expected only enabled, kind, open, nats, redis, rabbitmq, port (did you mean "kind"?), got "kinds"',
    ],
    [
      { kind: "nats", nats: { ...NATS, version: "2.1.9" } },
      'relay.nats.version: expected a version such as 2.10.29, 2.2.0 or newer, got "2.1.9"',
    ],
    [
      { kind: "nats", nats: { ...NATS, sha256: {} } },
      "relay.nats.sha256: expected the archive's checksum for x86_64 or aarch64, got {}",
    ],
    [
      { kind: "redis", redis: { version: "5:6.0.16-1" } },
      'relay.redis.version: expected a version of Debian\'s package such as 5:7.0.15-1~deb12u10, 7.0 or newer, got "5:6.0.16-1"',
    ],
    [
      { kind: "rabbitmq", rabbitmq: { version: "3.7 1" } },
      'relay.rabbitmq.version: expected a version of Debian\'s package such as 3.10.8-1.1+deb12u1, 3.8 or newer, got "3.7 1"',
    ],
  ])("rejects %j", (raw, mistake) => {
    expect(read(raw).mistakes).toEqual([mistake]);
  });
});

describe("a broker", () => {
  const missing = (relay: unknown, ...secrets: readonly string[]) =>
    readSettings({
      names: ["relay", "identitySecret", ...secrets],
      get: (name) => (name === "relay" ? JSON.stringify(relay) : undefined),
    }).missing;

  it("requires its URL or version", () => {
    expect(missing({ kind: "nats" })).toEqual([
      "p2p:relay.kind nats: needs your own server's URL in p2p:relayUrl, or p2p:relay.nats with the version that relays run (fleet pin nats)",
    ]);
    expect(missing({ kind: "nats", nats: NATS })).toEqual([
      "p2p:relay.kind nats: needs p2p:relaySecret, from which the nodes' logins are derived",
    ]);
    expect(missing({ kind: "nats", nats: NATS }, "relaySecret")).toEqual([]);
    for (const kind of ["nats", "redis", "rabbitmq"])
      expect(missing({ kind }, "relayUrl")).toEqual([]);
  });

  it("may have settings for other kinds, which are unused until that kind is chosen", () => {
    const redis = { version: "5:7.0.15-1~deb12u10" };
    expect(missing({ kind: "nats", redis }, "relaySecret")).toHaveLength(1);
    expect(missing({ kind: "redis", redis }, "relaySecret")).toEqual([]);
  });
});
