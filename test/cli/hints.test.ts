/** A command in a hint can be pasted into a shell, whatever the inventory is called. */

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fleet } from "./inProcess";

const FILE = "my $(echo other) fleet.yaml";
const INVENTORY = `p2p_voters: [h1]
hosts:
  h1: { ssh_host: 192.0.2.1, p2p_enabled: true, role: coordinator, ringrift_path: /r/ai-service }
  h2: { ssh_host: 192.0.2.2, p2p_enabled: true, ssh_port: x }
`;

it.each(["check", "plan"])("fleet %s quotes the inventory's name", async (command) => {
  const folder = mkdtempSync(join(tmpdir(), "hints-"));
  try {
    writeFileSync(join(folder, FILE), INVENTORY);
    const { stdout, stderr } = await fleet([command, FILE], "", folder);
    const hints = (stdout + stderr).match(/npx fleet .*fleet\.yaml'?/g) ?? [];
    expect(hints).not.toEqual([]);
    for (const hint of hints) {
      const words = execFileSync("sh", ["-c", `printf '%s\\n' ${hint}`], { encoding: "utf8" });
      expect(words.split("\n")).toContain(FILE);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
});
