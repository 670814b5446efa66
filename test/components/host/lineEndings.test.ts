import { execFileSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { withEditedPackage } from "./editedPackage";

const shipped = (lineEnd: string) =>
  withEditedPackage(
    (_, text) => text.replaceAll("\n", lineEnd),
    async () => [
      (await import("../../../components/host/agent")).packAgent().digest,
      (await import("../../../components/features/machine/watchdog/part")).watchdogProgram(),
      (await import("../../../components/host/renderService")).renderService("systemd", "root"),
    ],
  );

it("sends hosts the same files from a package with Windows line endings", async () => {
  expect(await shipped("\r\n")).toEqual(await shipped("\n"));
});

it("keeps git from writing Windows line endings", () => {
  const cwd = mkdtempSync(join(tmpdir(), "line-endings-"));
  const git = (...words: string[]) =>
    execFileSync("git", ["-c", "core.autocrlf=true", ...words], { cwd, stdio: "ignore" });
  copyFileSync(join(__dirname, "../../../.gitattributes"), join(cwd, ".gitattributes"));
  writeFileSync(join(cwd, "run"), "#!/bin/sh\n");
  git("init");
  git("add", ".");
  git("checkout-index", "--prefix=copy/", "run");
  const written = readFileSync(join(cwd, "copy/run"), "utf8");
  rmSync(cwd, { recursive: true });
  expect(written).toBe("#!/bin/sh\n");
});
