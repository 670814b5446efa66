/** The controller and the agent compare commits in `p2p:daemonPaths`, each with real git. */

import { execFileSync } from "node:child_process";
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { dirname, join } from "node:path";
import { daemonPaths } from "../../../components/fleet/settings/daemonPaths";
import { daemonCodeOf } from "../../../components/host/facts/daemonCode";
import { listFiles } from "../../../components/shared/gitClone";
import { projectRoot } from "../../../components/shared/projectRoot";
import { Repository } from "../../cli/deploy/repository";

const PATHS = ["ai-service", "!ai-service/docs"];
const NAMED = ["deps/common.txt", "libs/rules", "not/in/the/commit"];
const folder = mkdtempSync(join(tmpdir(), "daemon-code-"));
const repository = new Repository(join(folder, "repository"));
afterAll(() => rmSync(folder, { recursive: true }));

const AGENT = `
import json, sys
from agent.git import daemon_code, git
repository = git.Repository(*sys.argv[1:3])
print(json.dumps(daemon_code.fact(repository, repository.head(), "none", *json.loads(sys.argv[3]))))`;

/** Commits a change of the file, and returns what the agent finds, on whose digest the controller has to agree. */
async function change(file: string, paths = PATHS) {
  mkdirSync(dirname(join(repository.folder, file)), { recursive: true });
  appendFileSync(join(repository.folder, file), "#\n");
  repository.git("add", "--all");
  const listing = await listFiles(`file://${repository.folder}`, repository.commit(file));
  const words = [
    "-Bc",
    AGENT,
    repository.folder,
    userInfo().username,
    JSON.stringify([paths, NAMED]),
  ];
  const output = execFileSync("python3", words, { cwd: join(projectRoot(), "payload") });
  const found = JSON.parse(String(output)) as { running: string | null; link: string | null };
  expect(daemonCodeOf(listing ?? "", paths, NAMED)).toBe(found.running);
  return found;
}

it.each([
  ["README.md", true],
  ["ai-service/docs/a.txt", true],
  ["ai-service-old/a.py", true],
  ["ai-service/docs.py", false],
  ["ai-service/data/ü \t.json", false],
  ["requirements-gpu.txt", false],
  [".gitattributes", false],
  ["deps/common.txt", false],
  ["deps/other.txt", true],
  ["libs/rules/a.py", false],
])("a change of %j leaves the same code: %s", async (file, isSame) => {
  const [before, after] = [await change("ai-service/a.py"), await change(file)];
  expect(before.running === after.running).toBe(isSame);
});

it("doubts a mistyped path, and a link that leads out of the paths", async () => {
  expect((await change("ai-service/a.py", ["ai_service"])).running).toBeNull();
  symlinkSync("a.py", join(repository.folder, "ai-service/inside"));
  expect((await change("shared/b.py")).link).toBeNull();
  symlinkSync("../shared", join(repository.folder, "ai-service/outside"));
  expect((await change("shared/b.py")).link).toBe("ai-service/outside");
});

it("takes only paths from the repository's root", () => {
  expect(daemonPaths.parse([".", "!web/"])).toEqual([".", "!web"]);
  for (const wrong of ["ai-service", ["!docs"], ["/srv"], ["../a"], ["a/**"], [""], ["a", "!"]])
    expect(daemonPaths.safeParse(wrong).success).toBe(false);
});
