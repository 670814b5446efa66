import { join } from "node:path";
import { ensureGoBuild, type GoBuild, goBuildFolder } from "./goBuild";
import { type Progress } from "./progress";

/** The release whose commit go.mod pins. Cloudflare's tags are no Go versions, so go.mod cannot name it. */
export const CLOUDFLARED_VERSION = "2026.10.2";

const BUILD: GoBuild = {
  name: "cloudflared",
  script: "lab-cloudflared.sh",
  module: "cloudflare/cloudflared",
};

/** Returns the path of a program in the cache, whether it is built or not. */
export function cloudflaredProgram(name: "cloudflared" | "registrar"): string {
  return join(goBuildFolder(BUILD), name);
}

/** Builds both programs if they are missing, which takes minutes, once per machine. Returns their folder. */
export function fillCloudflaredCache(progress: Progress, signal?: AbortSignal): Promise<string> {
  return ensureGoBuild(BUILD, () => [CLOUDFLARED_VERSION], progress, signal);
}
