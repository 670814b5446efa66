/** Decides whether the stack carries models and training data between nodes, and what a run says if not. */

import type * as z from "zod";
import { type PathsSettings } from "./features/paths";
import { type SETTINGS } from "./schema";

interface Settings extends Pick<z.output<typeof SETTINGS>, "transfers" | "inventoryCopy"> {
  readonly paths: PathsSettings | null;
}

export function carriesTransfers({ transfers, paths, inventoryCopy }: Settings): boolean {
  return transfers && paths !== null && inventoryCopy === "without-ssh";
}

/** Says why models do not move, with every step that turns transfers on. Returns undefined if they move. */
export function transfersNotice(settings: Settings): string | undefined {
  // With the whole inventory, the daemons use the team's own SSH logins.
  if (carriesTransfers(settings) || settings.inventoryCopy === "whole") return undefined;
  return `models will not reach the leader, nor training data the workers: ${stepsToTransfers(settings)}`;
}

export function stepsToTransfers(settings: Settings): string {
  const steps = [
    ...(settings.transfers ? [] : ["set p2p:transfers to on"]),
    ...(settings.paths ? [] : ["turn on the path forwarders with p2p:paths.enabled"]),
    ...(settings.inventoryCopy === "without-ssh" ? [] : ["set p2p:inventoryCopy to without-ssh"]),
  ];
  return `${steps.join(", and ")} (docs/operate/transfers.md)`;
}
