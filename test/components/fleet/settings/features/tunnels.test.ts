import { adoptionOf } from "../../../../../components/fleet/settings/features/tunnels";
import { readCloudflare } from "../readers";

const ACCOUNT = "0123456789abcdef0123456789abcdef";
const SUM = "a".repeat(64);
const KEYS =
  "enabled, accountId, zone, zoneId, cloudflared, hostname, entry, access, accessGeneration, accessOverlap, accessDuration, paths, protocol, tokenGeneration, adopt, adoptEntry";
const NEEDED = {
  accountId: ACCOUNT,
  zone: "example.com",
  cloudflared: { version: "2026.8.2", sha256: { x86_64: SUM, aarch64: SUM } },
};

function read(raw: Record<string, unknown>) {
  const mistakes: [string, string, unknown][] = [];
  const settings = readCloudflare(raw, (...mistake) => mistakes.push(mistake));
  return { settings, mistakes };
}

describe("readCloudflare", () => {
  it("is off by default", () => {
    expect(read({})).toEqual({ settings: null, mistakes: [] });
  });

  it("requires the account, the zone and the release, and has defaults for the rest", () => {
    expect(read(NEEDED)).toEqual({
      mistakes: [],
      settings: {
        ...NEEDED,
        zoneId: null,
        hostname: "{node}.{zone}",
        entry: "p2p",
        access: { generation: 1, overlap: true, duration: "8760h" },
        paths: "p2p",
        protocol: "auto",
        tokenGeneration: 1,
        adopt: {},
        adoptEntry: { tunnel: null, record: null },
      },
    });
  });

  it("turns Access and the entry off with false, and normalizes the zone's name", () => {
    const { settings } = read({ ...NEEDED, access: false, entry: false, zone: "Bücher.Example." });
    expect(settings).toMatchObject({ access: null, entry: null, zone: "xn--bcher-kva.example" });
  });

  it("reads adopted objects by node", () => {
    const tunnel = "6ff42ae2-765d-4adf-8112-31c55c1551ef";
    const { settings } = read({ ...NEEDED, adopt: { h1: { tunnel } } });
    expect(settings && adoptionOf(settings, "h1")).toEqual({ tunnel, record: null });
    expect(settings && adoptionOf(settings, "h2")).toEqual({ tunnel: null, record: null });
    expect(settings && adoptionOf(settings, "toString")).toEqual({ tunnel: null, record: null });
  });

  it("requires at least one checksum, and a release that reads its token from a file", () => {
    const cloudflared = (version: string, sha256: object) => ({
      ...NEEDED,
      cloudflared: { version, sha256 },
    });
    expect(read(cloudflared("2025.4.0", { x86_64: SUM })).mistakes).toEqual([]);
    expect(read(cloudflared("2025.2.1", {})).mistakes).toEqual([
      [
        "cloudflare.cloudflared.version",
        "2025.4.0 or newer: older ones have no --token-file",
        "2025.2.1",
      ],
      ["cloudflare.cloudflared.sha256", "the binary's checksum for x86_64, aarch64 or both", {}],
    ]);
  });

  it("rejects an entry that gives no valid name", () => {
    expect(read({ ...NEEDED, entry: "p2p.eu" }).mistakes).toEqual([
      [
        "cloudflare.entry",
        "a name that Cloudflare can serve (it is 2 levels below the zone, and the certificate covers one)",
        "p2p.eu",
      ],
    ]);
  });

  it("reports all mistakes at once, with key, expected and actual value", () => {
    expect(
      read({
        accountId: "mine",
        zone: "example",
        zoneId: 7,
        hostname: "node.{zone}",
        entry: "",
        access: "yes",
        accessDuration: "1y",
        paths: "some",
        protocol: "udp",
        tokenGeneration: 0,
        cloudflared: { version: "latest", sha256: { x86_64: "a" } },
        adopt: { h1: { tunnel: "t1", records: 1 } },
        zone_id: "",
      }),
    ).toEqual({
      settings: null,
      mistakes: [
        ["cloudflare.accountId", "an id of 32 hexadecimal digits", "mine"],
        ["cloudflare.zone", "a DNS name such as example.com", "example"],
        ["cloudflare.zoneId", "an id of 32 hexadecimal digits", 7],
        ["cloudflare.cloudflared.version", "a release such as 2026.8.2", "latest"],
        ["cloudflare.cloudflared.sha256.x86_64", "a sha256 of 64 hexadecimal digits", "a"],
        [
          "cloudflare.hostname",
          "a template with {node} in it, such as {node}.{zone}",
          "node.{zone}",
        ],
        ["cloudflare.entry", "a label such as p2p, or false", ""],
        ["cloudflare.access", "true or false", "yes"],
        ["cloudflare.accessDuration", "a duration in hours such as 8760h", "1y"],
        ["cloudflare.paths", "one of p2p, all", "some"],
        ["cloudflare.protocol", "one of auto, http2, quic", "udp"],
        ["cloudflare.tokenGeneration", "an integer from 1 to 1000000", 0],
        ["cloudflare.adopt.h1.tunnel", "a tunnel's id (a UUID)", "t1"],
        ["cloudflare.adopt.h1", 'only tunnel, record (did you mean "record"?)', "records"],
        ["cloudflare", `only ${KEYS} (did you mean "zoneId"?)`, "zone_id"],
      ],
    });
  });
});
