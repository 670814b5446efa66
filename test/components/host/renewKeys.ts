/** Runs the script that renews SSH host keys, in a temporary folder. */

import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readSource } from "../../../components/host/sources";
import { eventually } from "../../eventually";

const script = readSource("components/host/templates/renew-host-keys.sh");
export const make = (type: string, name = type) =>
  `ssh-keygen -q -N "" -t ${type} -f ssh_host_${name}_key\n`;

/** Renews the keys that `setup` makes, and waits until the old ones are back. */
export async function renew(setup: string, programs = ".") {
  const cwd = mkdtempSync(join(tmpdir(), "keys-"));
  const PATH = `${programs}:${process.env["PATH"]}`;
  const env = { PATH, KEYS: cwd, PATIENCE: "0.5", SSHD_PID: join(cwd, "sshd.pid") };
  const run = (text: string) => spawnSync("sh", ["-ec", text], { cwd, env, encoding: "utf8" });
  expect(run(setup).status).toBe(0);
  const contents = () => run("ls; cat ssh_host_*").stdout;
  const before = contents();
  const { status, stdout, stderr } = run(script);
  const lines = (stdout + stderr).replaceAll(cwd, "").trim().split("\n");
  expect(lines.filter((line) => before.includes(line))).toEqual([]);
  await eventually(() => contents() === before || undefined);
  rmSync(cwd, { recursive: true });
  return [status, ...lines.map((line) => line.replace(/ AAAA.*/, ""))];
}
