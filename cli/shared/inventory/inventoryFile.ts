/** Reads a command's inventory; `-` is standard input. */

import { closeSync, openSync, readSync } from "node:fs";
import { commandLine } from "../../../components/fleet/next/commandLine";
import { type CheckedInventory } from "../../../hosts/checkedInventory";
import { decodeInventory, decodeText } from "../../../hosts/encoding";
import { type Finding, formatFinding } from "../../../hosts/finding";
import { loadInventory } from "../../../hosts/inventory";
import { MAX_BYTES } from "../../../hosts/limits";
import { type PlanOptions } from "../../../hosts/plan/planFleet";
import { type FleetPlan } from "../../../hosts/plan/types";
import { whyUnreadable } from "../../../hosts/unreadable";
import { UsageError } from "../terminal/usageError";

export const DEFAULT_INVENTORY = "distributed_hosts.yaml";
export const INVENTORY_ARGUMENT = `inventory; - reads standard input (default: the stack's, or ${DEFAULT_INVENTORY})`;

/**
 * Reads an inventory.
 * @throws UsageError when there is no such file, or it cannot be read
 */
export function readInventory(file: string): string {
  return readText(file, MAX_BYTES, decodeInventory);
}

/**
 * Reads a file of another program.
 * @throws UsageError if it cannot be read, or has more than `limit` bytes
 */
export function readForeignText(file: string, limit = MAX_BYTES): string {
  return readText(file, limit, (bytes) => {
    if (bytes.length > limit) throw new Error(`it has more than ${limit / 1e6} MB`);
    return decodeText(bytes);
  });
}

function readText(file: string, limit: number, decode: (bytes: Buffer) => string): string {
  try {
    if (file === "-") return decode(readBounded(0, limit));
    const descriptor = openSync(file, "r");
    try {
      return decode(readBounded(descriptor, limit));
    } finally {
      closeSync(descriptor);
    }
  } catch (error) {
    throw new UsageError(
      `cannot read ${file === "-" ? "standard input" : file}: ${whyUnreadable(error)}`,
      file === DEFAULT_INVENTORY ? "name the inventory, or run this where it is" : undefined,
    );
  }
}

/** Reads up to one character more than the limit, so that a longer file is refused. */
function readBounded(descriptor: number, limit: number): Buffer {
  const bytes = Buffer.alloc(limit + 4);
  let length = 0;
  for (let read = -1; read !== 0 && length < bytes.length; length += read)
    read = readSync(descriptor, bytes, length, bytes.length - length, null);
  return bytes.subarray(0, length);
}

/** Reports on standard error how many errors a usable file has, because the output lacks these hosts. */
export function printErrors(findings: readonly Finding[], file: string): void {
  const errors = findings.filter(({ severity }) => severity === "error").length;
  const many = errors === 1 ? "1 error" : `${errors} errors`;
  if (errors > 0)
    process.stderr.write(`${many} in ${file}: ${commandLine({}, "check", file)} lists them\n`);
}

/** Checks and plans an inventory. If it is unusable, prints its errors, sets exit code 1, and returns undefined. */
export function planOrErrors(
  text: string,
  file: string,
  options?: PlanOptions,
): { readonly fleet: CheckedInventory; readonly plan: FleetPlan } | undefined {
  const { fleet, plan, findings } = loadInventory(text, file, options);
  if (fleet && plan) return { fleet, plan };
  for (const finding of findings.filter(({ severity }) => severity === "error"))
    process.stderr.write(`${formatFinding(finding)}\n`);
  process.exitCode = 1;
  return undefined;
}
