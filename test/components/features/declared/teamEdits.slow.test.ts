/** The edits that a team makes every week, as `fleet diff` words them. */

import { stringify } from "yaml";
import { comparePlans } from "../../../../components/features/declared/compare";
import { planLines } from "../../../../components/fleet/plan/text";
import { SECRETS } from "../../../../components/fleet/settings/secrets";
import { declare } from "../../../../components/program/declare";
import { type Entry, entryOf } from "../../../../lab/simulation/inventory";

interface Side {
  /** The keys of the worker w1, or null if it has no entry. */
  readonly w1?: Entry | null;
  readonly top?: string;
  /** Turns the tailnet on. */
  readonly policy?: object;
}

function sourcesOf({ w1 = {}, top = "", policy }: Side) {
  const hosts = {
    h1: { ...entryOf("h1"), role: "coordinator" },
    ...(w1 && { w1: { ...entryOf("w1"), ...w1 } }),
  };
  const tailnet = { version: "1.102.2", sha256: { x86_64: "a".repeat(64) }, policy };
  const settings = policy
    ? { tailnet: JSON.stringify(tailnet), identitySecret: "i".repeat(40) }
    : {};
  return {
    stack: "prod",
    settings: new Map(Object.entries(settings)),
    encrypted: SECRETS,
    read: () => stringify({ p2p_voters: ["h1"], hosts }) + top,
    readPolicy: () => '{"groups": {"group:a": ["a@example.com"]}}',
  };
}

async function diff(before: Side, after: Side): Promise<string> {
  const old = await declare(sourcesOf(before));
  return planLines(comparePlans(old, await declare(sourcesOf(after), old)), 200).join("\n");
}

beforeAll(() => void jest.spyOn(console, "log").mockImplementation());

it("names a host's key, and the daemons that keep its old value", async () => {
  expect(await diff({}, { w1: { selfplay_enabled: false } })).toBe(`Plan: 2 hosts to change.
Without a restart of the daemon:
  h1: the daemon keeps the old value of hosts.w1.selfplay_enabled until it restarts
  w1: the daemon keeps the old value of its selfplay_enabled until it restarts
Changed keys of the inventory:
  w1: selfplay_enabled: (not set) → false
Not listed: files, variables and rules that follow from this (--details shows all).`);
});

it.each([
  ["{disk: {max: 70}}", "{disk: {max: 85}}", "s.disk.max: 70 → 85"],
  ["[a, b]", "[b, c]", "s: -a +c"],
  ["[a, b]", "[b, a]", 's: ["a","b"] → ["b","a"]'],
  ["[{host: a, gb: 1}]", "[{host: a, gb: 2}]", "s[0].gb: 1 → 2"],
  ["70", '"70"', 's: 70 → "70"'],
  ["{a: 1}", "{a: 1, b: null}", "s.b: (not set) → null"],
  ["2025-01-01", "2025-01-02", 's: "2025-01-01T00:00:00.000Z" → "2025-01-02T00:00:00.000Z"'],
  ["[{a: 1}]", "[{a: 2, webhook: two}]", "s[0].a: 1 → 2"],
])("shows a section that goes from %s to %s", async (old, now, line) => {
  const text = await diff({ top: `s: ${old}` }, { top: `s: ${now}` });
  expect(text.split("of the inventory:\n  ")[1]?.split("\nNot listed")[0]).toBe(line);
});

it("plans nothing for another value of a secret, which reaches no host", async () => {
  const text = await diff({ top: "s: [{webhook: one}]" }, { top: "s: [{webhook: two}]" });
  expect(text).toMatch(/^Plan: no changes/);
});

const off = (status: string): Entry => ({ status, p2p_enabled: false });

it.each<[Entry | null, Entry | null, string]>([
  [off("offline"), off("ready"), "w1: stays off: p2p_enabled: false"],
  [off("stopped"), { status: "stopped" }, "w1: stays off: status: stopped"],
  [{ ringrift_path: undefined }, {}, "w1: ringrift_path: (not set) → /srv/r/ai-service"],
  [{}, { ssh_host_key: undefined }, "w1: gets nothing until its SSH key is pinned"],
  [null, { status: "setup" }, "w1: stays off: status: setup"],
  [{ status: "setup" }, {}, "joins as a worker\n"],
  [off("ready"), {}, "joins as a worker; if it was deployed before"],
  [{ status: "maintenance" }, {}, "w1: returns as a worker"],
  [{ status: "terminated" }, { status: "retired" }, "w1: its daemon and our files are removed"],
  [null, { status: "retired" }, "w1: its daemon and our files are removed"],
  [{ status: "retired" }, null, "w1: its entry is removed"],
])("follows a host from %j to %j", async (old, now, text) => {
  expect(await diff({ w1: old }, { w1: now })).toContain(text);
});

it.each<[object | undefined, object, RegExp]>([
  [undefined, {}, /rule that allows everything is replaced.*\n.*nothing is written/],
  [undefined, { existing: "adopt" }, /your rules stay/],
  [{}, { base: "p.json" }, /policy: p.json replaces it/],
  [{ base: "p.json" }, {}, /policy: stays as it is, and no longer follows p.json$/],
])("says what becomes of the team's policy from %j to %j", async (old, now, text) => {
  expect(await diff({ policy: old }, { policy: now })).toMatch(text);
});

it("shows the address that the policy admits", async () => {
  const at = (last: number): Side => ({ policy: {}, w1: { tailscale_ip: `100.100.0.${last}` } });
  expect(await diff(at(4), at(9))).toContain("joined yourself: admits -100.100.0.4 +100.100.0.9");
});
