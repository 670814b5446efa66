/** Renders what `fleet init` prints. */

import { escapeControls } from "../../hosts/finding";
import { type FirstInventory } from "./inventory";

/** `fleet init --json` prints this as it is. */
export interface InitResult {
  readonly folder: string;
  readonly written: readonly string[];
  readonly kept: readonly string[];
  readonly next: readonly string[];
  readonly identity: readonly string[];
  /** What `p2p:ringrift` was set to; null if the stack's file was kept. */
  readonly ringrift: { readonly loop: boolean } | null;
  readonly warnings: readonly string[];
}

/**
 * Renders the result as text.
 * @param about sentences about the hosts and their code
 */
export function renderResult(result: InitResult, about: readonly string[]): string {
  const notes = [...about, ...result.warnings.map((text) => `warning: ${text}`)];
  const lines = [
    ...result.written.map((path) => `wrote  ${path}`),
    ...result.kept.map((path) => `kept   ${path}`),
    "",
    ...notes.map(escapeControls),
    "Commit these files and the lock file, which CI installs from.",
    "If Pulumi has no backend yet: pulumi login, or pulumi login --local to keep the state on this machine.",
    "",
    "Next:",
    ...result.next.map((command) => `  ${command}`),
  ];
  return `${lines.join("\n")}\n`;
}

export function describeHosts({ enabled, disabled }: FirstInventory, file: string): string {
  const who = enabled.length > 5 ? `${enabled.length} hosts` : enabled.join(", ") || "none";
  const off =
    disabled.length === 0 ? "" : ", the others are switched off until `npx fleet enable HOSTS`";
  return `${file} has your hosts: ${who} ${enabled.length > 1 ? "are" : "is"} to run the daemon${off}.`;
}
