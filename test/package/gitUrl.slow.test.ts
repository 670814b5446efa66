/**
 * Installation from Git, as in the README: npm clones the repository, installs its dependencies, which takes minutes, and
 * runs its build.
 */

import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { itUnless } from "../skip";
import { installed, installPackage } from "./installed";

const root = join(__dirname, "..", "..");
const isRepository = existsSync(join(root, ".git"));

itUnless(!isRepository && "needs a Git checkout")(
  "works from a git URL, as it was committed last",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "git-url-"));
    const host =
      "{ ssh_host: 192.0.2.1, role: coordinator, p2p_enabled: true, ringrift_path: ~/ai }";
    writeFileSync(join(folder, "hosts.yaml"), `p2p_voters: [gpu-1]\nhosts: { gpu-1: ${host} }\n`);
    try {
      installPackage(folder, `git+file://${root}`);
      const { code, stdout, stderr } = await installed(folder, "bin/fleet.js", [
        "plan",
        "hosts.yaml",
      ]);
      expect([stderr, code]).toEqual(["", 0]);
      expect(stdout).toContain("gpu-1");
    } finally {
      rmSync(folder, { recursive: true });
    }
  },
  900_000,
);
