/** Turns on the tailnet and the tunnels of a new stack, and pins their programs. */

import { join } from "node:path";
import { readSettings } from "../../components/fleet/settings/fleetSettings";
import { projectRoot } from "../../components/shared/projectRoot";
import { foreground } from "../shared/terminal/foreground";
import { UsageError } from "../shared/terminal/usageError";

export interface NetworkOptions {
  readonly tailnet?: boolean;
  readonly zone?: string;
  readonly account?: string;
  readonly mirror?: string;
}

/**
 * Returns the settings for the stack's file. `fleet pin` adds the programs' versions, which turns the tailnet on.
 * @throws UsageError
 */
export function networkSettings({ tailnet, zone, account, mirror }: NetworkOptions) {
  if ((zone === undefined) !== (account === undefined))
    throw new UsageError(
      "tunnels need both --zone and --account",
      "Cloudflare's dashboard shows the account's ID on the zone's overview",
    );
  const cloudflare = zone === undefined ? undefined : { accountId: account, zone };
  const texts = new Map<string, string>([
    ...(cloudflare ? [["cloudflare", JSON.stringify(cloudflare)] as const] : []),
    ...(mirror === undefined ? [] : [["mirror", mirror] as const]),
  ]);
  const { mistakes } = readSettings({ names: [...texts.keys()], get: (name) => texts.get(name) });
  const flags = {
    "p2p:cloudflare.accountId": "--account",
    "p2p:cloudflare.zone": "--zone",
    "p2p:mirror": "--mirror",
  };
  for (const [key, flag] of Object.entries(flags)) {
    const mistake = mistakes.find((one) => one.startsWith(`${key}:`));
    if (mistake !== undefined) throw new UsageError(mistake.replace(key, flag));
  }
  if (/:\/\/[^/]*@/.test(mirror ?? ""))
    throw new UsageError(
      "--mirror: has a login, which would be written into the settings in clear",
      "leave it out, and set p2p:mirror as a secret later",
    );
  const programs = [...(tailnet ? ["tailscale"] : []), ...(cloudflare ? ["cloudflared"] : [])];
  return { settings: { cloudflare, mirror }, programs };
}

/** Runs `fleet pin` in the new project. Its output is shown only if it fails, which makes this return false. */
export async function pinPrograms(
  programs: readonly string[],
  folder: string,
  stack: string,
): Promise<boolean> {
  process.stderr.write(`Looking up the newest ${programs.join(" and ")}...\n`);
  const fleet = [process.execPath, join(projectRoot(), "bin", "fleet.js")];
  const output: Buffer[] = [];
  const code = await foreground([...fleet, "pin", ...programs, "--stack", stack], {
    cwd: folder,
    print: (_, text) => output.push(text),
  });
  if (code !== 0) process.stderr.write(Buffer.concat(output));
  return code === 0;
}
