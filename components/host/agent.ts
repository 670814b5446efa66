import { cachedDeflate } from "../shared/deflate";
import { THIS_VERSION } from "../shared/version";
import { shortDigest } from "./digest";
import { BASE } from "./names";
import { packPython } from "./packPython";
import { START_FILE, startFile } from "./shell";

const BOOT = "agent/boot.py";

export interface PackedAgent {
  /** 16 hex digits over all modules. The agent is installed in a directory of this name. */
  readonly digest: string;
  /**
   * The agent, compressed with zlib and encoded as base64. It holds boot.py, a zero character, and then the other
   * modules and the start file as JSON: `[[path, source], …]`.
   */
  readonly packed: string;
}

let cached: PackedAgent | undefined;

/** Reads and packs the agent, once per process. */
export function packAgent(): PackedAgent {
  if (cached) return cached;
  const files = new Map(
    packPython("agent.boot").map(([path, source]) => [path, withVersion(path, source)]),
  );
  files.set(START_FILE, startFile());
  const others = [...files].filter(([path]) => path !== BOOT);
  const packed = cachedDeflate("agent", `${files.get(BOOT)}\0${JSON.stringify(others)}`);
  cached = { digest: shortDigest([...files]), packed };
  return cached;
}

function withVersion(path: string, source: string): string {
  if (path !== "agent/machine/written_by.py") return source;
  return source.replace(/^(OWN\b.* = ).*$/m, `$1${JSON.stringify(THIS_VERSION)}`);
}

/** Returns the folder of the installed agent on a host. */
export function agentDir(digest = packAgent().digest): string {
  return `${BASE}/agent/${digest}`;
}
