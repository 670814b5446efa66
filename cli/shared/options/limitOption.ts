/** Defines `--limit`, which is `P2P_LIMIT` as an option. */

import { InvalidArgumentError, Option } from "commander";
import { splitPatterns } from "../../../components/fleet/common/limit";

export interface LimitOptions {
  readonly limit?: string;
}

export function limitOption(): Option {
  const description = "only these hosts: names or patterns, separated by commas";
  return new Option("--limit <hosts>", description).argParser((patterns) => {
    // An empty value, such as an unset shell variable, must not mean every host.
    if (splitPatterns(patterns).length === 0) throw new InvalidArgumentError("It names no host.");
    return patterns;
  });
}

/** Sets the variable for this command, and for the programs that it starts. */
export function applyLimit({ limit }: LimitOptions): void {
  if (limit !== undefined) process.env["P2P_LIMIT"] = limit;
}
