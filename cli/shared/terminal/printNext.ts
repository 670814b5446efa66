import { type NextStep } from "../../../components/fleet/next/nextStep";
import { asText, renderNext } from "../../../components/fleet/next/render";
import { colour, tableWidth } from "./terminal";

/** Prints the block with which a command ends, unless nothing is left to do. */
export function printNext(
  steps: readonly NextStep[],
  stream: NodeJS.WriteStream = process.stdout,
): void {
  const lines = renderNext(steps, asText(tableWidth(), colour.bold));
  if (lines.length > 0) stream.write(`\n${lines.join("\n")}\n`);
}
