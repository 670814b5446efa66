import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";

/** Returns the compiler flags of the lab's builds. With any others, Go would compile every dependency again. */
export function compilerFlags(): string[] {
  const script = readFileSync(join(projectRoot(), "lab", "scripts", "lab-go-build.sh"), "utf8");
  const print = `${script.match(/^.*\bquick\+?=.*$/gm)?.join("\n")}\nprintf '%s\\n' "\${quick[@]}"`;
  return execFileSync("bash", ["-ec", print], { encoding: "utf8" }).trimEnd().split("\n");
}
