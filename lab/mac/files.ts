import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";

const PROGRAMS = ["command.sh", "lab_macos.py", "launchctl.py", "processes.py"];

/** Returns the bash 3.2 that `SH32` names, which becomes the sh of the lab's Mac. */
export function applesShell(): string | undefined {
  const path = process.env["SH32"];
  return path ? resolve(path) : undefined;
}

/** Returns the commands that give a root file system Apple's accounts. No user has a group of its own name. */
export function applesAccounts(quotedRoot: string): string[] {
  return [
    `sed -i 's|^nobody:.*|nobody:x:4294967294:4294967294::/var/empty:/usr/bin/false|; s|:/root:|:/var/root:|' ${quotedRoot}/etc/passwd`,
    `sed -i '/^staff:/d; s/^dialout:/staff:/; s/^root:/wheel:/; s/^nogroup:/nobody:/; s/:65534:/:4294967294:/' ${quotedRoot}/etc/group ${quotedRoot}/etc/gshadow`,
  ];
}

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
