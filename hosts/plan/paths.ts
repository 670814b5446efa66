/** Derives the file paths on a host from its inventory entry. `~` stands for the login user's home. */

import { posix } from "node:path";
import { type Host } from "../checkedInventory";
import { type Interpreter } from "./types";

/** Returns the login user's home: /Users/<user> or /var/root on macOS, /home/<user> or /root elsewhere. */
export function homeOf(host: Host): string {
  if (host.isMac) return host.ssh.user === "root" ? "/var/root" : `/Users/${host.ssh.user}`;
  return host.ssh.user === "root" ? "/root" : `/home/${host.ssh.user}`;
}

function expandHome(path: string, home: string): string {
  const absolute = path === "~" || path.startsWith("~/") ? home + path.slice(1) : path;
  const normal = posix.normalize(absolute);
  return normal.length > 1 && normal.endsWith("/") ? normal.slice(0, -1) : normal;
}

/** Returns whether `ringrift_path` names the repository instead of its ai-service directory. */
export function isRepositoryRoot(path: string): boolean {
  return posix.basename(expandHome(path, "/")) !== "ai-service";
}

/** Returns the ai-service directory. The daemon looks for its config there and nowhere else. */
export function aiServicePathOf(host: Host): string {
  const path = expandHome(host.ringriftPath ?? "~", homeOf(host));
  return isRepositoryRoot(path) ? posix.join(path, "ai-service") : path;
}

export type VenvReading =
  | { readonly kind: "venv"; readonly path: string }
  | { readonly kind: "none" }
  /** The text is not an activation command. It is ignored, because it is never run. */
  | { readonly kind: "other" };

/** Reads `source <venv>/bin/activate`; the text is data and never reaches a shell. */
export function readVenvActivate(text: string | undefined): VenvReading {
  const line = (text ?? "").trim();
  if (line === "" || line === ":") return { kind: "none" };
  const match = /^(?:source|\.)\s+(["']?)([~/][^"']*)\/bin\/activate\1$/.exec(line);
  const path = match?.[2];
  if (path === undefined || /[$`;&|<>(){}*?![\]\\\n]/.test(path)) return { kind: "other" };
  // In a shell, unquoted white space ends the word, so the text has more than one argument.
  if (match?.[1] === "" && /\s/.test(path)) return { kind: "other" };
  return { kind: "venv", path };
}

/** Returns the Python of the venv that `venv_activate` names, or else the system's python3. */
export function interpreterOf(host: Host): Interpreter {
  const venv = readVenvActivate(host.venvActivate);
  if (venv.kind !== "venv") return { path: "python3", origin: "system" };
  return {
    path: posix.join(expandHome(venv.path, homeOf(host)), "bin/python"),
    origin: "venv_activate",
  };
}
