/** Compares previews of simulated hosts, as the job after a merge does with the reviewed one. */

import { createHash } from "node:crypto";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { renderPreview } from "../../cli/ci/markdown";
import { sinceReview } from "../../cli/ci/review";
import { type RunRecap } from "../../components/fleet/report/commits";
import { shownLine } from "../../hosts/secrets";
import { recapOf } from "../components/fleet/plan/screens";
import { SimulatedStack, sourceAt, withoutWaiting } from "../simulation/stack";

const stack = new SimulatedStack(["h1", "w1", "w2"], ["h1"]);
const ENTRIES = stack.entries;
const SETTINGS = {
  source: sourceAt(1),
  allowQuorumLoss: true,
  clusterToken: "planted-old",
  requireAuth: true,
};

function preview(settings: object, edit?: () => unknown): Promise<RunRecap> {
  Object.assign(stack, { settings: { ...SETTINGS, ...settings }, entries: { ...ENTRIES } });
  edit?.();
  return recapOf(stack, "preview");
}

const commentOf = (recap: RunRecap, output = "") =>
  renderPreview("preview", { stack: "prod", code: 0, recap, output });

withoutWaiting();
beforeAll(async () => {
  stack.settings = SETTINGS;
  await stack.up();
});

it.each([
  [
    { env: { A: "1" } },
    { env: { A: "1", B: "2" } },
    /^not reviewed: h1, w1, w2: B: \(not set\) → 2$/,
  ],
  [{ env: { A: "1" } }, { env: { A: "1" }, maxParallel: 2 }, /^$/],
  [{ source: sourceAt(2) }, { source: sourceAt(3) }, /^commit: a+3 \(reviewed: a+2\)$/],
  [
    { limits: { memory: "48G" } },
    { limits: { memory: "4G" } },
    /^not reviewed.*\n +\+MemoryMax=4G/,
  ],
  [{ clusterToken: "planted-1" }, { clusterToken: "planted-2" }, /^the settings: changed.*$/],
  [{ clusterToken: "planted-1" }, { clusterToken: "planted-1" }, /^$/],
])("compares %j with %j", async (reviewed, merged, expected) => {
  const comment = commentOf(await preview(reviewed));
  expect(sinceReview(comment, await preview(merged))?.join("\n")).toMatch(expected);
});

it("notices another edit of the inventory, and a removal", async () => {
  const comment = commentOf(await preview({}, () => stack.edit("w1", { selfplay_enabled: false })));
  const other = await preview({}, () => stack.edit("w1", { gauntlet_enabled: false }));
  expect(sinceReview(comment, other)).toEqual([expect.stringMatching(/^the inventory: changed/)]);
  const dropped = await preview({}, () => delete stack.entries["w2"]);
  expect(sinceReview(comment, dropped)?.[0]).toMatch(/^not reviewed: w2: leaves the fleet/);
});

it("cannot compare with a review of 0.8.0, or a damaged one", async () => {
  const recap = await preview({});
  for (const packed of [deflateRawSync("[]").toString("base64"), "AAAA"])
    expect(sinceReview(`<!-- fleet:review ${packed} -->`, recap)).toBeNull();
});

it("compares a plan that is too long to store", async () => {
  const recap = await preview({});
  const withLines = (length: number): RunRecap => {
    const lines = Array.from({ length }, (_, index) =>
      createHash("sha1").update(`${index}`).digest("hex"),
    );
    return {
      ...recap,
      plan: {
        ...recap.plan!,
        entries: [{ section: "outside", hosts: [], name: "a", text: "b", lines }],
      },
    };
  };
  const comment = commentOf(withLines(2000));
  expect(sinceReview(comment, withLines(2000))).toEqual([]);
  expect(sinceReview(comment, withLines(2001))).toEqual([expect.stringContaining("too long")]);
});

it("publishes no secret and no fast digest, also not in the hidden line or the output of --diff", async () => {
  const recap = await preview({ clusterToken: "planted-new", secretEnv: { DSN: "planted-dsn" } });
  const inputs = stack.registered.filter(({ name }) => name === "w1-activate");
  const comment = commentOf(recap, JSON.stringify(inputs));
  const packed = /fleet:review (\S+)/.exec(comment)?.[1] ?? "";
  const text = comment + inflateRawSync(Buffer.from(packed, "base64")).toString();
  const digestsOnHost = () => stack.hosts.host("w1").secrets.map(({ digest }) => digest);
  const old = digestsOnHost();
  await stack.up();
  const digests = [...old, ...digestsOnHost(), ...Object.values(recap.plan?.unshown ?? {})];
  // These are of both tokens, the variables, the node's key, the inventory and the settings.
  expect(new Set(digests).size).toBe(6);
  for (const word of ["planted", ...digests]) expect(text).not.toContain(word.slice(0, 8));
});

it.each([
  ['-Environment="DSN=planted" "B=planted"', '-Environment="DSN=(hidden)'],
  ['-environment=A="1",DSN="planted"', "-environment=A=(hidden)"],
  [
    "-ExecStart=/bin/run --port 1 --api-key planted",
    "-ExecStart=/bin/run --port 1 --api-key=(hidden)",
  ],
  ["-command=env A=1 TOKEN=planted run", "-command=env A=1 TOKEN=(hidden)"],
  ["+MemoryMax=4G", "+MemoryMax=4G"],
])("shows the unit's line %s as %s", (line, shown) => {
  expect(shownLine(line)).toBe(shown);
});
