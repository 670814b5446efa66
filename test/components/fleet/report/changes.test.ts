import { type Recap } from "../../../../components/fleet/report/report";
import { renderText } from "../../../../components/fleet/report/text";
import { type HostChange, summarizeChange } from "../../../../components/fleet/run/changes";
import { describeTimes, progressLine } from "../../../../components/fleet/run/progress";
import { type DriftKind } from "../../../../components/host/drift";

const drift = (...kinds: DriftKind[]) => kinds.map((kind) => ({ kind }));
const NOTHING: HostChange = {
  drift: [],
  hasSecrets: false,
  scope: "update",
  commit: null,
  hasPackages: false,
  daemon: null,
};

it.each<[Partial<HostChange>, string, string]>([
  [{ scope: "first", drift: drift("firewall"), daemon: "start" }, "install", "installed"],
  [
    { scope: "takeover", drift: [{ kind: "misplaced-data", files: 2 }] },
    "take over; move 2 files out of ai-service/ai-service",
    "taken over; 2 files moved out of ai-service/ai-service",
  ],
  [{ scope: "removal" }, "remove", "removed"],
  [
    { commit: "1a2b3c4d5e", drift: drift("commit", "sources") },
    "new commit 1a2b3c4",
    "new commit 1a2b3c4",
  ],
  [{ drift: drift("sources") }, "check sources", "sources checked"],
  [
    {
      commit: "1a2b3c4d5e",
      drift: drift("commit", "release", "restart"),
      daemon: "restart",
    },
    "new commit 1a2b3c4; restart",
    "new commit 1a2b3c4; restarted",
  ],
  [
    {
      drift: [
        { kind: "file", name: "/x/config/distributed_hosts.yaml" },
        ...drift("firewall", "release"),
      ],
      hasSecrets: true,
    },
    "update firewall, node list, secrets and settings",
    "firewall, node list, secrets and settings updated",
  ],
  [
    {
      drift: [
        { kind: "support-service", name: "relay-nats", isDamage: true },
        { kind: "firewall", isDamage: true },
      ],
    },
    "repair firewall and relay",
    "firewall and relay repaired",
  ],
  [
    {
      drift: [
        { kind: "file", name: "/x/watchdog/settings.json" },
        { kind: "support-service", name: "forwarder" },
        { kind: "support-service", name: "forwarder", isDamage: true },
      ],
    },
    "update forwarder and watchdog",
    "forwarder and watchdog updated",
  ],
  [{ drift: [{ kind: "daemon", isDamage: true }], daemon: "start" }, "start", "started"],
])("summarizes change %#", (some, planned, done) => {
  const change = { ...NOTHING, ...some };
  expect([summarizeChange(change, "planned"), summarizeChange(change, "done")]).toEqual([
    planned,
    done,
  ]);
});

const LONG_NOTE = {
  text: "is not started at boot: name a start script",
  short: "is not started at boot",
};

describe("the recap on a terminal", () => {
  const files = Array.from({ length: 60 }, (_, index) => `/opt/file-${index}`).join(", ");
  const hosts = Array.from({ length: 9 }, (_, index) => `gpu-${index}`);
  const recap: Recap = {
    light: "green",
    reasons: [],
    voters: { declared: 1, effective: 1, quorum: 1, margin: 0 },
    groups: [
      { kind: "changed", detail: files, summary: "installed", hosts: ["b"] },
      { kind: "changed", detail: "venv", summary: "installed", hosts: ["a"] },
    ],
    providers: [],
    notes: [
      { note: LONG_NOTE.text, hosts: ["a", "b"] },
      { note: "no firewall of ours: this container may not have one", hosts },
    ],
    notices: ["models will not reach the leader, nor training data the workers: turn on …"],
    shortForms: [
      LONG_NOTE,
      {
        text: "no firewall of ours: this container may not have one",
        short: "no firewall of ours; only the health port is open",
      },
      {
        text: "models will not reach the leader, nor training data the workers: turn on …",
        short: "models will not reach the leader: see docs/operate/transfers.md",
      },
    ],
    debts: [],
    paid: [],
    retry: null,
  };

  it("has one line for equal changes, and one for each standing note", () => {
    expect(renderText(recap, 80).split("\n").slice(2)).toEqual([
      "changed  2 a, b",
      "           installed",
      "Notes:",
      "  a, b: is not started at boot",
      "  gpu-0, gpu-1 and 7 more: no firewall of ours; only the health port is open",
      "  models will not reach the leader: see docs/operate/transfers.md",
      "",
    ]);
  });

  it("has all files and whole notes with --details", () => {
    const text = renderText(recap, 80, undefined, true).replace(/\s+/g, " ");
    expect(text).toContain(files);
    expect(text).toContain(LONG_NOTE.text);
  });
});

it("the progress line names the wave, the count and what is awaited", () => {
  const waits = [{ what: "a healthy daemon", hosts: ["a", "b", "c", "d"] }];
  expect(progressLine({ wave: "workers", total: 9, done: 3, waits })).toBe(
    "workers: 3 of 9 hosts done; waiting for a healthy daemon (a, b and 2 more)",
  );
});

it("the progress line counts a soak down to zero", () => {
  const waits = [{ what: "60 s of health", hosts: ["a"], end: 60_000 }];
  const at = (now: number) => progressLine({ wave: "canary", total: 9, done: 0, waits }, now);
  expect(at(18_500)).toBe("canary: 0 of 9 hosts done; waiting for 60 s of health (a, 42 s left)");
  expect(at(70_000)).toContain("(a, 0 s left)");
});

it("the times of a run name the steps that matter, and add up all of them", () => {
  const seconds = { probe: 6.2, planning: 0.3, canary: 64, restarts: 24, checks: 1 };
  const times = Object.entries(seconds).map(([step, value]) => ({ step, seconds: value }));
  expect(describeTimes(times)).toBe("96 s (probe 6 s, canary 64 s, restarts 24 s)");
});
