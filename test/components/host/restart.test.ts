import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { type Facts } from "../../../components/host/facts";
import { renderActivate, renderPrepare } from "../../../components/host/render";
import { restartsDaemon, startDigest } from "../../../components/host/restart";
import { type ActivatePresent, type Release } from "../../../components/host/spec";
import { factsInOrder } from "./facts";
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
      "import private, files, json, release, sys\n" +
      "print(*[files.digest_of(release.start_of(one)) for one in json.load(sys.stdin)])";
    const { stdout, stderr } = spawnSync("python3", ["-c", program], {
      cwd: join(__dirname, "..", "..", "payload", "python"),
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

  it("is false where only files beside a running daemon change", () => {
    expect(restartsDaemon({ ...wanted, release: earlier() }, found)).toBe(false);
  });

  it.each<[string, Partial<Facts>, ActivatePresent?]>([
    ["another environment", {}, changed],
    ["an edited release", { release: { ...found.release, intact: false } }],
    ["a process of another release", { release: { ...found.release, runs: false } }],
    ["an edited unit", { files: {} }],
    ["a daemon that does not answer", { health: null }],
    ["a daemon that is down", { service: null }],
  ])("is true for %s", (_, facts, spec = wanted) => {
    expect(restartsDaemon(spec, { ...found, ...facts })).toBe(true);
  });
});
