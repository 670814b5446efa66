import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { type LabFleet } from "./labFleet";

/** Writes a self-managed node's folder into `folder`, and copies it to /root/HOST-node on that host. */
export async function copyNodeFolder(fleet: LabFleet, host: string, folder: string): Promise<void> {
  const name = `${host}-node`;
  const out = join(folder, name);
  const written = await fleet.command("outputs", "--host", host, "--format", "node", "--out", out);
  expect(written).toMatchObject({ code: 0, stdout: `${out}\n` });
  const input = execFileSync("tar", ["-cz", "-C", folder, name]).toString("base64");
  const unpack = ["sh", "-c", `rm -rf /root/${name}; base64 -d | tar -xz -C /root`];
  const unpacked = await fleet.lab.inside(host, unpack, { input, timeout: 600_000 });
  expect(unpacked).toMatchObject({ code: 0, stdout: "", stderr: "" });
}
