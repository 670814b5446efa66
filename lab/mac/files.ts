import { readFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../../components/projectRoot";

const PROGRAMS = ["command.sh", "lab_macos.py", "launchctl.py", "processes.py"];

/** Returns the files that make a container as strict as a Mac. */
export function macFiles() {
  const file = (name: string, path = `/private/lab/${name}`) => ({
    path,
    content: readFileSync(join(projectRoot(), "lab", "mac", name), "utf8"),
    mode: 0o755,
  });
  return [
    ...PROGRAMS.map((name) => file(name)),
    file("start.sh", "/usr/local/sbin/container-start"),
  ];
}
