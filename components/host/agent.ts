import { deflateSync } from "node:zlib";
import { THIS_VERSION } from "../version";
import { shortDigest } from "./digest";
import { BASE } from "./names";
import { START_FILE, startFile } from "./shell";
import { readSource } from "./sources";

/** The agent's modules in the order they are loaded: each imports only those above it. */
export const MODULES = [
  "boot",
  "late",
  "paths",
  "daemon_env",
  "service_record",
  "journal",
  "shell",
  "state",
  "written_by",
  "modes",
  "files",
  "foreign_files",
  "start_scripts",
  "contents",
  "logins",
  "as_user",
  "apt_history",
  "apt_errors",
  "apt_repair",
  "packages",
  "needrestart",
  "imported",
  "git_command",
  "image_supervisord",
  "inspection",
  "distributions",
  "requirements",
  "pip_config",
  "pip_wheels",
  "venv",
  "root_python",
  "machine",
  "volume",
  "host_keys",
  "ports",
  "http_get",
  "oom",
  "launcher",
  "image",
  "runtime",
  "runtime_switch",
  "runtime_build",
  "linger",
  "service_systemd",
  "supervisord_socket",
  "program_text",
  "service_supervisord",
  "service_own",
  "services",
  "handover",
  "unpacked",
  "tools",
  "wheels",
  "deadman",
  "undo",
  "readiness",
  "support",
  "system_proxy",
  "proxy",
  "proxy_services",
  "builtin_peers",
  "firewall_rules",
  "firewall",
  "doubled",
  "copy_status",
  "transfers",
  "dependents",
  "old_lines",
  "old_programs",
  "competitors",
  "health",
  "history",
  "hangs",
  "drain",
  "running_jobs",
  "release",
  "old_loops",
  "team_services",
  "team_control",
  "versions",
  "git",
  "git_remote",
  "checkout",
  "next_source",
  "source",
  "stage",
  "tailnet",
  "unmanaged",
  "forwarder_status",
  "checks",
  "work",
  "newest",
  "job_queue",
  "workload",
  "gpu",
  "upkeep",
  "start_check",
  "built_on",
  "facts",
  "secrets_files",
  "prepare",
  "join",
  "soak",
  "switch_journal",
  "switching",
  "activate",
  "rollback",
  "absent",
  "main",
] as const;

export interface PackedAgent {
  /** 16 hex digits over all modules; the name of the directory it is installed in. */
  readonly digest: string;
  /** base64 of zlib of boot.py, a zero character, and JSON `[[module, source], …]` of the others and of the start file. */
  readonly packed: string;
}

let cached: PackedAgent | undefined;

/** Reads and packs the agent; once per process. */
export function packAgent(): PackedAgent {
  if (cached) return cached;
  const modules = MODULES.map((name) => [name, sourceOf(name)]);
  modules.push([START_FILE, startFile()]);
  const [[, boot] = [], ...others] = modules;
  const bytes = deflateSync(`${boot}\0${JSON.stringify(others)}`, { level: 9 });
  cached = { digest: shortDigest(modules), packed: bytes.toString("base64") };
  return cached;
}

function sourceOf(module: string): string {
  const source = readSource(`payload/host/${module}.py`);
  if (module !== "written_by") return source;
  return source.replace(/^(OWN\b.* = ).*$/m, `$1${JSON.stringify(THIS_VERSION)}`);
}

/** Folder of the installed agent. */
export function agentDir(digest = packAgent().digest): string {
  return `${BASE}/agent/${digest}`;
}
