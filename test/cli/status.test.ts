import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { exitCodeOf } from "../../cli/shared/health/exitCode";
import { type HostStatus } from "../../cli/shared/health/hostStatus";
import { byProvider } from "../../cli/shared/health/providers";
import { withSince } from "../../cli/shared/health/since";
import { renderPage } from "../../cli/status/page";
import { renderReleases } from "../../cli/status/releases";
import { renderStatus } from "../../cli/status/text";
import { pathsOf } from "../../components/features/paths/health";
import { type Facts } from "../../components/host/facts";
import { type HistoryEntry } from "../../components/host/facts/history";
import { fleet } from "./inProcess";

type Paths = NonNullable<Facts["paths"]>;
type Peers = Readonly<Record<string, readonly string[]>>;
const VOTERS = ["h1", "h2", "h3"];

/** A healthy host whose forwarder reaches each peer over these paths; the first one is active. */
function host(name: string, peers: Peers | null, more: Partial<Paths> = {}, detail = "") {
  const watched = Object.fromEntries(
    Object.entries(peers ?? {}).map(([peer, up]) => [
      peer,
      { active: up[0] ?? null, up: [...up], down: {}, daemon: "up" },
    ]),
  );
  const none = { cutOff: [], waiting: [], mistake: null, troubles: [], error: null };
  const bare = { ...none, relays: {}, lendsToken: true };
  const paths = { ...bare, watched, ...more };
  return {
    host: name,
    provider: "vast",
    voter: VOTERS.includes(name),
    listens: "loopback" as const,
    state: detail === "" ? ("HEALTHY" as const) : ("UNREACHABLE" as const),
    detail,
    since: null,
    paths: pathsOf(peers ? { paths } : undefined, { self: name, voters: VOTERS, quorum: 2 }),
  };
}
const show = (...hosts: ReturnType<typeof host>[]) =>
  renderStatus(
    { hosts, voters: { declared: 3, alive: 3, quorum: 2, margin: 1 }, tunnels: null },
    140,
  );
const summary = (...hosts: ReturnType<typeof host>[]) =>
  show(...hosts)
    .split("\n")
    .find((line) => line.startsWith("paths"));

const TWO = ["tailscale", "cloudflare"];
const WELL = { h1: TWO, h2: TWO, h3: TWO };

describe("fleet status with path forwarders", () => {
  it("shows each host's active paths, and which failure would cut it off", () => {
    expect(
      show(
        host("h1", { h2: TWO, h3: TWO }),
        host("c1", { h1: ["cloudflare"], h2: ["cloudflare"], h3: [] }),
        host("c2", { h1: [], h2: [], h3: ["tailscale"] }),
        host("c3", null, {}, "connection refused"),
      ),
    ).toBe(`HOST  PROVIDER  VOTER  LISTENS   STATE        PATHS                       DETAIL
h1    vast      yes    loopback  HEALTHY      2 peers over tailscale
c1    vast      -      loopback  HEALTHY      2 peers over cloudflare;
                                              no path to h3; depends on
                                              cloudflare, h1 and h2
c2    vast      -      loopback  HEALTHY      CUT OFF from h1, h2; 1
                                              peer over tailscale
c3    vast      -      loopback  UNREACHABLE  -                           connection refused

PROVIDER  HEALTHY  NOT HEALTHY
vast      3 of 4   c3: UNREACHABLE, connection refused

voters   3 of 3 alive, quorum 2, margin 1
paths    c2 cannot reach enough voters; c1 depends on cloudflare, h1 and h2; nothing is known of c3

2 problems need attention. 3 of 4 hosts are healthy.

- c3: UNREACHABLE: connection refused
- c2: CUT OFF from h1, h2; 1 peer over tailscale

Next:
  1. See what is wrong with c3:
       npx fleet why c3
  2. See what is wrong with c2:
       npx fleet why c2
`);
  });

  it("groups hosts with the same single point of failure", () => {
    const tunnel = { h1: ["cloudflare"], h2: ["cloudflare"], h3: ["cloudflare"] };
    expect(summary(host("c1", tunnel), host("c2", tunnel), host("c3", WELL))).toBe(
      "paths    c1, c2 depend on cloudflare",
    );
  });

  it("reports nothing as healthy that is unknown", () => {
    expect(summary(host("c1", WELL), host("c2", {}, { error: "timed out" }))).toBe(
      "paths    nothing is known of c2",
    );
    expect(summary(host("c1", WELL), host("h1", { h2: TWO, h3: TWO }))).toBe(
      "paths    every host has a second path",
    );
  });

  it("names the hosts that depend on a relay, and the relay", () => {
    const relayed = (name: string, relays: Record<string, string | null>) =>
      host(name, WELL, { relays });
    const shown = show(
      host("c1", WELL),
      relayed("c2", { h2: null, h1: null }),
      relayed("c3", { h1: null, h2: "connection refused" }),
      relayed("c4", { h1: "connection refused" }),
    );
    expect(shown).toContain("\nrelays   used by c2 (h2, h1), c3 (h1), c4 (no relay)\n");
    expect(show(host("c1", WELL))).not.toMatch(/^relays/m);
  });

  it("has no paths column without forwarders", () => {
    expect(show(host("c1", null))).not.toMatch(/PATHS|^paths/m);
  });
});

describe("fleet status with tunnels", () => {
  const voters = { declared: 3, alive: 3, quorum: 2, margin: 1 };
  const name = "g1.example.com";

  it.each([
    ["protected names", { open: [], unknown: [] }, 0, "every name needs the service token"],
    ["names that do not answer", { open: [], unknown: [name] }, 0, `unknown, no answer: ${name}`],
    [
      "open names",
      { open: [name], unknown: [] },
      1,
      `OPEN to everybody who knows the name: ${name}`,
    ],
  ])("prints %s, and exits with their code", (_, tunnels, code, text) => {
    const status = { hosts: [host("h1", null)], voters, tunnels };
    expect(exitCodeOf(status)).toBe(code);
    expect(renderStatus(status, 140)).toContain(`\ntunnels  ${text}\n`);
  });
});

describe("fleet status by provider", () => {
  const since = "2026-01-02T03:04:05.000Z";
  const node = (name: string, provider: string, more: Partial<HostStatus> = {}): HostStatus => ({
    ...host(name, null),
    provider,
    since,
    ...more,
  });
  const psutil = { state: "CRASHED", detail: "No module named 'psutil'" } as const;
  const hosts = [
    node("v1", "vast"),
    node("v2", "vast", psutil),
    node("v3", "vast", { ...psutil, since: "2026-01-01T00:00:00.000Z" }),
    node("r1", "runpod", { state: "UNTRUSTED", detail: "run fleet trust r1" }),
    node("r2", "runpod", { state: "UNTRUSTED", detail: "run fleet trust r2" }),
    node("h1", "hetzner"),
  ];
  const voters = { declared: 3, alive: 1, quorum: 2, margin: -1 };

  it("counts healthy hosts, and shows equal errors once with the first time", () => {
    expect(byProvider(hosts)).toEqual([
      { provider: "hetzner", hosts: 1, healthy: 1, troubles: [] },
      {
        provider: "runpod",
        hosts: 2,
        healthy: 0,
        troubles: [
          {
            state: "UNTRUSTED",
            since,
            hosts: ["r1", "r2"],
            detail: "run fleet trust r1; similar on the others",
          },
        ],
      },
      {
        provider: "vast",
        hosts: 3,
        healthy: 1,
        troubles: [{ ...psutil, since: "2026-01-01T00:00:00.000Z", hosts: ["v2", "v3"] }],
      },
    ]);
  });

  it("uses the first of the successive probes with this state when the host reports no time", () => {
    const looks = [
      node("a", "vast", { since: null }),
      node("b", "vast", { ...psutil, since: null }),
    ];
    const now = new Date("2026-01-03T00:00:00.000Z");
    const before = { a: { state: "CRASHED", since }, b: { state: "CRASHED", since } };
    expect(withSince(looks, before, now).map((each) => each.since)).toEqual([
      now.toISOString(),
      since,
    ]);
    expect(withSince([node("a", "vast")], {}, now)[0]?.since).toBe(since);
  });

  it("is one page without external resources, and escapes text from hosts", () => {
    const evil = node("x", "vast", { state: "CRASHED", detail: `<img src="http://a/">&` });
    const page = renderPage({ hosts: [...hosts, evil], voters, tunnels: null }, new Date(since), {
      refresh: 60,
    });
    expect(page).toContain("<title>2 of 7 hosts healthy, 4 problems</title>");
    expect(page).toContain('content="60"');
    expect(page).toContain("is alive, but the quorum needs 2");
    expect(page).toContain(">2026-01-02 03:04 UTC</time>");
    expect(page).toContain("&#60;img src=&#34;http://a/&#34;&#62;&#38;");
    expect(page).not.toMatch(/<(script |img|link|iframe)|url\(|@import/);
    // Tables fit narrow screens, and dark mode has a dark background.
    expect(page).toMatch(/name="viewport"[^]*prefers-color-scheme: dark[^]*max-width: 40rem/);
  });

  it("writes the page as well as the text, and stores when a state began", async () => {
    const folder = mkdtempSync(join(tmpdir(), "fleet-status-"));
    const page = join(folder, "fleet.html");
    // Hosts without a pinned key are not contacted.
    const inventory = `p2p_voters: [a]
hosts:
  a: {ssh_host: 192.0.2.1, ringrift_path: /srv/r, status: ready, p2p_enabled: true, role: coordinator}
`;
    writeFileSync(join(folder, "hosts.yaml"), inventory);
    const look = async () => {
      const args = ["status", "--json", "--html", page, "hosts.yaml"];
      const { code, stdout } = await fleet(args, "", folder, { XDG_CACHE_HOME: folder });
      const { hosts: found } = JSON.parse(stdout) as { hosts: HostStatus[] };
      return { code, states: found.map(({ state }) => state), since: found[0]?.since };
    };
    const first = await look();
    expect(first).toEqual({ code: 3, states: ["UNTRUSTED"], since: expect.any(String) });
    expect(await look()).toEqual(first);
    expect([existsSync(page), readFileSync(page, "utf8")]).toEqual([
      true,
      expect.stringContaining("0 of 1 host healthy"),
    ]);
    rmSync(folder, { recursive: true });
  });
});

describe("fleet status with an error in a host's entry", () => {
  it("reports that the host is missing", async () => {
    const inventory = `p2p_voters: [a]
hosts:
  a: {ssh_host: 192.0.2.1, ssh_port: 22x, ringrift_path: /srv/ai-service, p2p_enabled: true, role: coordinator}
`;
    const { code, stdout, stderr } = await fleet(["status", "--json", "-"], inventory, tmpdir());
    expect({ code, hosts: (JSON.parse(stdout) as { hosts: object[] }).hosts, stderr }).toEqual({
      code: 3,
      hosts: [],
      stderr: "2 errors in -: npx fleet check - lists them\n",
    });
  });
});

it("lists a release as deferred only until the host has switched to it", () => {
  const entry = (digest: string, outcome: string) =>
    ({
      at: "2026-12-01T09:30:00Z",
      commit: digest,
      digest,
      action: "up",
      operator: null,
      outcome,
      error: null,
    }) as HistoryEntry;
  const value = [entry("c", "deferred"), entry("b", "ok"), entry("b", "deferred")];
  expect(renderReleases({ ok: true, value }, 100).match(/deferred|ok/g)).toEqual([
    "deferred",
    "ok",
  ]);
});
