import { spawnSync } from "node:child_process";
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describeUnless, NEEDS_ROOT } from "../../skip";

const NOBODY = 65_534;
/** A version manager may have installed Node in root's home folder. */
const isNodePrivate = () =>
  spawnSync(process.execPath, ["-v"], { cwd: "/", uid: NOBODY, gid: NOBODY }).status !== 0;
const obstacle = NEEDS_ROOT || (isNodePrivate() && "needs a Node that other users can run");

describeUnless(obstacle)("the cache of a user without a home", () => {
  let folder = "";
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "fleet-cache-"));
    chmodSync(folder, 0o755);
    mkdirSync(join(folder, "bin", "runtime"), { recursive: true });
    mkdirSync(join(folder, "tmp"));
    chmodSync(join(folder, "tmp"), 0o1777);
    const source = join(__dirname, "..", "..", "..", "bin", "runtime", "cacheFolder.js");
    copyFileSync(source, join(folder, "bin", "runtime", "cacheFolder.js"));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const ask = () =>
    spawnSync(
      process.execPath,
      ["-e", 'console.log(require("./bin/runtime/cacheFolder.js").cacheFolder("bundle"))'],
      {
        cwd: folder,
        uid: NOBODY,
        gid: NOBODY,
        encoding: "utf8",
        env: { PATH: process.env["PATH"], HOME: "/nonexistent", TMPDIR: join(folder, "tmp") },
      },
    );

  it("is in the folder for temporary files", () => {
    expect(dirname(ask().stdout)).toBe(join(folder, "tmp", `p2p-fleet-${NOBODY}`));
  });

  it("is not a folder that others can write to, because programs are run from it", () => {
    const planted = join(folder, "tmp", `p2p-fleet-${NOBODY}`);
    mkdirSync(planted);
    chmodSync(planted, 0o777);
    const { status, stdout, stderr } = ask();
    expect({ status, stdout }).toEqual({ status: 1, stdout: "" });
    expect(stderr).toContain("no folder for the cache can be written to: ");
  });
});
