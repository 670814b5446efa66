import { deflateSync } from "node:zlib";
import { THIS_VERSION } from "../version";
import { shortDigest } from "./digest";
import { BASE } from "./names";
import { packPython } from "./packPython";
import { START_FILE, startFile } from "./shell";

const BOOT = "agent/boot.py";

export interface PackedAgent {
  /** 16 hex digits over all modules; the name of the directory it is installed in. */
  readonly digest: string;
  /** base64 of zlib of boot.py, a zero character, and JSON `[[path, source], …]` of the others and of the start file. */
  readonly packed: string;
}

let cached: PackedAgent | undefined;

/** Reads and packs the agent; once per process. */
export function packAgent(): PackedAgent {
  if (cached) return cached;
  const files = new Map(
    packPython("agent.boot").map(([path, source]) => [path, withVersion(path, source)]),
  );
  files.set(START_FILE, startFile());
  const others = [...files].filter(([path]) => path !== BOOT);
  const bytes = deflateSync(`${files.get(BOOT)}\0${JSON.stringify(others)}`, { level: 9 });
  cached = { digest: shortDigest([...files]), packed: bytes.toString("base64") };
  return cached;
}

function withVersion(path: string, source: string): string {
  if (path !== "agent/written_by.py") return source;
  return source.replace(/^(OWN\b.* = ).*$/m, `$1${JSON.stringify(THIS_VERSION)}`);
}

/** Folder of the installed agent. */
export function agentDir(digest = packAgent().digest): string {
  return `${BASE}/agent/${digest}`;
}
