import { spawn } from "node:child_process";
import { type Lab } from "../../lab/fleet/lab";
import { LAB_ADDRESS } from "../../lab/fleet/network";

export const REPOSITORY = `git://${LAB_ADDRESS}/ringrift`;

/** Serves the repository `ringrift` of a folder in the lab. @returns a function that ends the server */
export function serveRepository(lab: Lab, folder: string): () => void {
  const serve = [
    "git",
    "daemon",
    "--export-all",
    `--listen=${LAB_ADDRESS}`,
    `--base-path=${folder}`,
  ];
  const [program = "", ...args] = lab.argv(serve);
  const { pid } = spawn(program, args, { stdio: "ignore", detached: true });
  return () => void (pid && process.kill(-pid));
}
