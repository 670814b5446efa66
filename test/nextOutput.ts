import { type ChildProcess } from "node:child_process";

/** Waits for a program's next output. Fails as soon as the program ends without any, so no test waits for its timeout. */
export function nextOutput(child: ChildProcess): Promise<string> {
  return new Promise((resolve, reject) => {
    const fail = () =>
      reject(new Error(`${child.spawnfile} has ended without the expected output.`));
    const { stdout } = child;
    if (!stdout?.readable) return fail();
    stdout.once("close", fail).once("data", (chunk) => {
      stdout.off("close", fail);
      resolve(String(chunk));
    });
  });
}
