import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { compareActivate } from "../../../components/host/compare";
import { type Facts } from "../../../components/host/facts";
import { renderActivate, renderPrepare } from "../../../components/host/render";
import {
  bringsNewCode,
  hasFailedBefore,
  restartsDaemon,
  startDigest,
  undoesRollback,
} from "../../../components/host/restart";
import { type ActivatePresent, type Release } from "../../../components/host/spec";
import { factsInOrder } from "../../../lab/simulation/factsInOrder";
import { planOf } from "./plans";

const OPTIONS = { inventory: null, clusterToken: null };
const plan = planOf();
const wanted = renderActivate(plan, OPTIONS);

/** The wanted release with other variables, and without the flag that the first version did not set. */
function earlier(environment: Readonly<Record<string, string>> = {}): Release {
  const { launch } = wanted.release;
  const argv = launch.argv.filter((word) => word !== "--ignore-supervisor");
  const all = { ...launch.environment, ...environment };
  return { ...wanted.release, files: [], launch: { ...launch, argv, environment: all } };
}

describe("startDigest", () => {
  it("is the same for releases that start the daemon in the same way", () => {
    expect(startDigest(earlier())).toBe(startDigest(wanted.release));
    expect(startDigest(earlier({ LANG: "C" }))).not.toBe(startDigest(wanted.release));
  });

  it("is also what the agent computes", () => {
    const releases = [earlier(), earlier({ NAME: "é" }), wanted.release];
    const program =
      "import private, json, sys\n" +
      "from agent.release import release\nfrom agent.system import files\n" +
      "print(*[files.digest_of(release.start_of(one)) for one in json.load(sys.stdin)])";
    const { stdout, stderr } = spawnSync("python3", ["-c", program], {
      cwd: join(__dirname, "..", "..", "payload", "agent"),
      input: JSON.stringify(releases),
      encoding: "utf8",
    });
    expect({ stdout, stderr }).toEqual({
      stdout: `${releases.map(startDigest).join(" ")}\n`,
      stderr: "",
    });
  });
});

describe("restartsDaemon", () => {
  const found = factsInOrder(renderPrepare(plan, OPTIONS), wanted);
  const changed: ActivatePresent = { ...wanted, release: earlier({ LANG: "C" }) };

  const launcher = { ...found.release, intact: false };
  const editedUnit = (startedEdited: boolean): Partial<Facts> => ({
    files: {},
    service: found.service && { ...found.service, startedEdited },
  });

  it.each([
    ["its unit", editedUnit(false)],
    ["its launcher", { release: launcher }],
  ])("is false where %s was edited after the daemon's start", (_, facts) => {
    expect(restartsDaemon(wanted, { ...found, ...facts })).toBe(false);
  });

  it("is true where a run forces the restart of a daemon that is in order", () => {
    expect(restartsDaemon(wanted, found)).toBe(false);
    expect(restartsDaemon({ ...wanted, restart: true }, found)).toBe(true);
  });

  it("is false where only files beside a running daemon change", () => {
    expect(restartsDaemon({ ...wanted, release: earlier() }, found)).toBe(false);
  });

  it.each<[string, Partial<Facts>, ActivatePresent?]>([
    ["another environment", {}, changed],
    ["an edited release", { release: { ...found.release, intact: false, starts: null } }],
    ["an edited launcher of another release", { release: { ...launcher, current: "other" } }],
    ["a daemon that was started from an edited unit", editedUnit(true)],
    ["a process of another release", { release: { ...found.release, runs: false } }],
    ["an edited unit", { files: {} }],
    ["a daemon that does not answer", { health: null }],
    ["a daemon that is down", { service: null }],
  ])("is true for %s", (_, facts, spec = wanted) => {
    expect(restartsDaemon(spec, { ...found, ...facts })).toBe(true);
  });
});

describe("new code", () => {
  const [OLD, NEW] = ["1".repeat(40), "2".repeat(40)];
  const at = (commit: string, environment: Record<string, string> = {}) =>
    renderActivate({ ...plan, environment }, { ...OPTIONS, source: { repository: "r", commit } });
  const sound = factsInOrder(renderPrepare(plan, OPTIONS), at(OLD));
  const host = (release: Partial<Facts["release"]> = {}, more: Partial<Facts> = {}): Facts => ({
    ...sound,
    source: { commit: OLD, dirty: false },
    release: { ...sound.release, goodCommit: OLD, ...release },
    ...more,
  });
  const newVenv = { jobs: { ...sound.jobs, isPending: true } };
  const checkedOut = { source: { commit: NEW, dirty: false } };

  it.each<[string, ActivatePresent, Facts, boolean]>([
    ["another commit", at(NEW), host(), true],
    ["a commit that is checked out and has never run", at(NEW), host({}, checkedOut), true],
    ["other packages", at(OLD), host({}, newVenv), true],
    ["an unfinished switch", at(OLD), host({ unfinished: true }), true],
    ["other settings", at(OLD, { A: "1" }), host(), false],
    ["a host that has lost git", at(OLD), host({}, { source: null }), false],
  ])("is or is not brought by %s", (_, spec, facts, isNew) => {
    expect(bringsNewCode(spec, facts)).toBe(isNew);
  });

  it("is not what a first installation brings", () => {
    const empty = host({ current: null, good: null, goodCommit: null });
    expect(bringsNewCode(at(NEW), empty)).toBe(false);
  });

  it("is replaced with a restart where somebody has checked it out", () => {
    const facts = host({}, checkedOut);
    expect(compareActivate(at(OLD), facts)).toEqual([
      { kind: "commit", what: "source", want: OLD, is: NEW },
    ]);
    expect(restartsDaemon(at(OLD), facts)).toBe(true);
  });

  it("is known as failed or rolled back, also with other settings", () => {
    const bad = { digest: at(NEW).digest, commit: NEW, at: "" };
    const facts = host({ failed: [bad], rolledBackFrom: bad });
    for (const judge of [hasFailedBefore, undoesRollback]) {
      const specs = [at(NEW), at(NEW, { A: "1" }), at(OLD), at(OLD, { A: "1" })];
      expect(specs.map((spec) => judge(spec, facts))).toEqual([true, true, false, false]);
    }
  });

  it("has failed in its packages only while other packages are wanted", () => {
    const failed = [{ digest: at(OLD).digest, commit: null }];
    expect(hasFailedBefore(at(OLD), host({ failed }, newVenv))).toBe(true);
    expect(hasFailedBefore(at(OLD), host({ failed }))).toBe(false);
  });
});
