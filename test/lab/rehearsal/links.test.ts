import { FAULTS } from "../../../components/ringrift/faults";
import { bridgeAtOnce, bridgeIfStalled } from "../../../lab/rehearsal/bridge";
import {
  type HostView,
  type Job,
  LINKS,
  NO_VIEW,
  type Note,
  type Round,
  takeover,
  unplayedChampion,
} from "../../../lab/rehearsal/links";
import { changesMachine, judgeProviders } from "../../../lab/rehearsal/providers";
import { hasPassed, type LinkResult, renderRehearsal } from "../../../lab/rehearsal/report";

const [OLD, NEW, NEXT] = ["a", "b", "c"].map((digit) => digit.repeat(64)) as [
  string,
  string,
  string,
];
const CHAMPION = "canonical_hex8_2p.pth";
const CANDIDATE = "candidate_hex8_2p.pth";

const job = (id: string, type: string, status: string, node: string, error = ""): Job => ({
  id,
  type,
  status,
  node,
  error,
});
const note = (kind: string, facts: Partial<Note> = {}): Note => ({ kind, round: 2, ...facts });

const EARLIER = [
  job("t1", "training", "completed", "gpu"),
  job("e1", "gauntlet", "completed", "cpu"),
];
const PLAYED_EARLIER = note("played", { round: 1, sha256: OLD });
const before: HostView = {
  ...NO_VIEW,
  leader: "hub",
  runsLoop: true,
  games: ["g1"],
  dataBytes: 1e6,
  jobs: EARLIER,
  models: { [CHAMPION]: OLD, [CANDIDATE]: OLD },
};
const round: Round = {
  number: 2,
  config: "hex8_2p",
  leader: "hub",
  trainer: "gpu",
  before,
  dataBytes: 1_020_001,
  candidate: NEW,
};

type Changes = Partial<Record<"hub" | "gpu" | "cpu", Partial<HostView>>>;

/** The hosts as the first round has left them, with these changes. */
function views({ hub, gpu, cpu }: Changes) {
  const worker = { ...NO_VIEW, leader: "hub", models: { [CHAMPION]: OLD } };
  return new Map([
    ["hub", { ...before, ...hub }],
    ["gpu", { ...worker, games: ["g1"], dataBytes: 1e6, ...gpu }],
    ["cpu", { ...worker, ...cpu, notes: [PLAYED_EARLIER, ...(cpu?.notes ?? [])] }],
  ]);
}

const jobs = (...added: Job[]) => ({ jobs: [...EARLIER, ...added] });
const judge = (name: string, changes: Changes) =>
  LINKS.find((link) => link.name === name)?.judge(views(changes), round);

const played = { games: ["g1", "g2", "g3"], notes: [note("games")] };
const trained = { notes: [note("trained", { sha256: NEW, seconds: 330 })] };
const playedNew = { notes: [note("played", { sha256: NEW })] };

describe("a link of the second round", () => {
  it.each(LINKS)("$name does not count what the first round has left", ({ name }) => {
    expect(judge(name, {})?.state).toBe("waiting");
  });

  // prettier-ignore
  it.each<[string, Changes, string, string]>([
    ["games", { gpu: played, hub: { games: ["g1", "g2"] } }, "waiting", "hub has 1 of the 2 new games of gpu"],
    ["games", { gpu: played, hub: played }, "ok", "hub has 2 of the 2 new games of gpu"],
    ["games", { gpu: { notes: [note("failure", { text: "no numpy" })] } }, "failed", "selfplay has failed on gpu: no numpy"],
    ["export", { hub: { dataBytes: 1_000_020 } }, "waiting", "the loop has written no hex8_2p.npz with the new games"],
    ["export", { hub: { runsLoop: false } }, "waiting", "the training loop does not run on hub"],
    ["export", { hub: { dataBytes: 2e6 } }, "ok", "hex8_2p.npz has 2.00 MB unpacked, after 1.00 MB"],
    ["queued training", {}, "waiting", "the new training file has not reached gpu"],
    ["queued training", { gpu: { dataBytes: 2e6 } }, "waiting", "gpu has the training file, but none was queued"],
    ["queued training", { gpu: { notes: [note("training", { dataBytes: 1e6 })] } }, "failed", "gpu trains on a file that lacks the new games"],
    ["queued training", { gpu: { notes: [note("training", { dataBytes: 2e6 })] }, hub: jobs(job("t2", "training", "claimed", "gpu")) }, "ok", "gpu got the daemon's job, and trains on 2.00 MB"],
    ["candidate", { hub: jobs(job("t2", "training", "failed", "gpu", "no memory")) }, "failed", "the job t2 has failed: no memory"],
    ["candidate", { gpu: trained, hub: jobs(job("t2", "training", "claimed", "gpu")) }, "waiting", "bbbbbbbbbbbb, trained in 330 s, was never reported to hub"],
    ["candidate", { gpu: trained, hub: { models: { [CANDIDATE]: NEW } } }, "ok", "bbbbbbbbbbbb, trained in 330 s, is in models/ on hub"],
    ["evaluation", { hub: playedNew }, "waiting", "no evaluation has reached the running daemon; the leader played the candidate itself"],
    ["evaluation", { cpu: { notes: [note("played", { sha256: OLD, text: CHAMPION })] }, hub: jobs(job("e2", "gauntlet", "completed", "cpu")) }, "waiting", `cpu played ${CHAMPION} (aaaaaaaaaaaa) in place of the candidate`],
    ["evaluation", { cpu: playedNew }, "waiting", "cpu played the candidate, but has reported no result"],
    ["evaluation", { cpu: playedNew, hub: jobs(job("e2", "gauntlet", "completed", "cpu")) }, "ok", "cpu played bbbbbbbbbbbb, and the daemon has the result"],
    ["promotion", { hub: { rejection: "too few games" } }, "waiting", "the loop has rejected the candidate: too few games"],
    ["promotion", { cpu: playedNew, hub: { models: { [CHAMPION]: NEXT } } }, "failed", "cccccccccccc was promoted, but was never played"],
    ["promotion", { hub: { models: { "canonical_hex8_2p_x_2p.pth": NEW } } }, "failed", "the candidate was promoted under the name canonical_hex8_2p_x_2p.pth"],
    ["promotion", { cpu: playedNew, hub: { models: { [CHAMPION]: NEW } } }, "ok", "the champion is bbbbbbbbbbbb, the file that was played"],
    ["model on the workers", { cpu: { models: { [CHAMPION]: NEW } } }, "waiting", "the new champion has not reached gpu"],
  ])("%s: case %#", (name, changes, state, text) => {
    expect(judge(name, changes)).toMatchObject({ state, text });
  });

  it("accepts the champion that was played in the first round", () => {
    expect(unplayedChampion(views({}), round)).toBeNull();
  });
});

describe("the loss of the leader", () => {
  const standby = { ...before, leader: "cpu", dataBytes: 2e6, models: { [CHAMPION]: NEW } };
  const judgeWith = (changes: Partial<HostView>) =>
    takeover(new Map([["cpu", { ...standby, ...changes }]]), round, "cpu");

  it.each<[Partial<HostView>, string]>([
    [{ leader: null }, "cpu does not lead cpu"],
    [{ models: { [CHAMPION]: OLD } }, "cpu lacks the champion"],
    [{ dataBytes: 1e6 }, "cpu lacks the training file"],
    [{ jobs: [] }, "cpu lacks finished jobs of the queue"],
    [{ runsLoop: false }, "cpu leads, but runs no training loop"],
  ])("is not over with %j", (changes, text) => {
    expect(judgeWith(changes)).toEqual({ state: expect.not.stringMatching("ok"), text });
  });

  it("is over when the standby has everything", () => {
    expect(judgeWith({}).state).toBe("ok");
  });
});

describe("calls to providers", () => {
  it.each([
    ["vastai create instance 101 --image x", true],
    ["vastai destroy instance 7", true],
    ["hcloud server poweroff 7", true],
    ["aws --region r ec2 terminate-instances --instance-ids i-1", true],
    ["POST cloud.lambdalabs.com/api/v1/instance-operations/launch {}", true],
    ['POST api.runpod.io/graphql {"query": "mutation { podStop', true],
    ["DELETE api.vultr.com/v2/instances/7", true],
    ["vastai show instances --raw", false],
    ["aws s3 sync --delete models s3://bucket/models", false],
    ["GET cloud.lambdalabs.com/api/v1/instances", false],
  ])("%s changes a machine: %s", (call, changes) => {
    expect(changesMachine(call)).toBe(changes);
  });

  it("fails the link with the first call and its host", () => {
    const notes = ["aws s3 ls", "vastai create instance 101"].map((text) =>
      note("provider", { text }),
    );
    expect(judgeProviders(views({ hub: { notes } }))).toEqual({
      state: "failed",
      text: "1 call would create, stop or destroy a machine, first on hub: vastai create instance 101",
    });
  });
});

it("prints the verdict, a line for each link, the edits and what was made small", () => {
  const link = { round: 1, seconds: 65, faults: [] };
  const fault = {
    id: "wrong-file",
    link: "evaluation",
    file: "a.py",
    consequence: "Bad.",
  } as const;
  const text = renderRehearsal({
    ok: false,
    checkout: "/team",
    seconds: 600,
    smaller: ["Eight games."],
    links: [
      { ...link, link: "candidate", state: "ok", text: "it is there" },
      { ...link, link: "evaluation", state: "failed", text: "none came", faults: ["wrong-file"] },
      { ...link, link: "promotion", state: "skipped", text: "an earlier link has failed" },
    ],
    faults: [fault.id, "clean-up"].map((id) => ({ ...fault, id, edit: "", applied: false })),
  });
  expect(text).toBe(`The rehearsal has failed at: evaluation (10:00 minutes in all).

ok      1. candidate              1:05  it is there
FAILED  1. evaluation             1:05  none came; known faults: wrong-file
skipped 1. promotion                    an earlier link has failed

The checkout needs these edits; --edit tries them, and --patch prints them:
  clean-up (scripts/disk_monitor.py): In \`cleanup_deprecated_data\`, delete \`data\` from the list of old folders.
The checkout has a known fault of evaluation and promotion; such faults have to be mended together; see docs/troubleshoot/ringrift.md

A rehearsal cannot show that the better model wins. It replaces or overrules this:
  Eight games.
`);
});

describe("a bridge", () => {
  const having = (...ids: string[]) => FAULTS.filter(({ id }) => ids.includes(id));

  it("spans only a link that cannot work", () => {
    const spanned = (...ids: string[]) =>
      LINKS.flatMap(({ name }) => (bridgeAtOnce(name, having(...ids), false) ? name : []));
    expect(spanned("wrong-file", "no-games", "long-jobs")).toEqual(["evaluation", "promotion"]);
    expect(spanned("unused-network", "held-lock", "rating-scan")).toEqual([]);
    expect(bridgeAtOnce("promotion", [], true)?.state).toBe("bridged");
    expect(bridgeAtOnce("model on the workers", FAULTS, true)).toBeUndefined();
  });

  it.each([
    ["promotion", "held-lock", "waiting", "bridged"],
    ["promotion", "held-lock", "failed", "failed"],
    ["promotion", "held-lock", "ok", "ok"],
    ["promotion", "few-games", "waiting", "waiting"],
    ["evaluation", "held-lock", "waiting", "waiting"],
    ["candidate", "long-jobs", "waiting", "waiting"],
  ] as const)("at the %s, with %s, turns %s into %s", (link, id, state, expected) => {
    expect(bridgeIfStalled(link, having(id), { state, text: "" }).state).toBe(expected);
  });

  it("is never shown as working, and passes only with --edit", () => {
    const link: LinkResult = {
      round: 1,
      link: "promotion",
      state: "bridged",
      seconds: 0,
      text: "x",
      faults: [],
    };
    expect([hasPassed([link], true), hasPassed([link], false)]).toEqual([true, false]);
    expect(hasPassed([link, { ...link, state: "failed" }], true)).toBe(false);
    const rest = { ok: true, checkout: null, seconds: 0, faults: [], smaller: [] };
    expect(renderRehearsal({ ...rest, links: [link] })).toMatch(
      /^Jobs run and files move, but promotion had to be bridged .*\n\nbridged 1. promotion/,
    );
  });

  it("leaves a champion that the next round does not take for promoted unplayed", () => {
    expect(unplayedChampion(new Map([["hub", before]]), round)).toBeNull();
  });
});
