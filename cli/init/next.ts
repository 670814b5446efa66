/** Names the next steps after `fleet init`. */

import { commandLine } from "../../components/fleet/next/commandLine";
import { shellWord } from "../../hosts/shellWord";
import { secretsCommandLine } from "../shared/project/secretsCommand";

export interface ProjectAfterInit {
  /** Path to the project; empty if it is the current folder. */
  readonly folder: string;
  readonly stack: string;
  /** Command that installs what is missing; undefined if nothing is. */
  readonly install: string | undefined;
  /** `offered` for an inventory whose daemons may run already, and `begun` with --takeover. */
  readonly takeover?: "offered" | "begun";
  /** The programs whose versions could not be looked up. @default none */
  readonly unpinned?: readonly string[];
  /** With several stacks, every command names this one. @default false */
  readonly hasOtherStacks?: boolean;
}

/** Returns the commands that lead to healthy hosts, for somebody who is logged in to a Pulumi backend. */
export function nextCommands({
  folder,
  stack,
  install,
  takeover,
  unpinned = [],
  hasOtherStacks,
}: ProjectAfterInit): string[] {
  const scope = hasOtherStacks ? { stack } : {};
  const [first = "", ...others] = [
    ...(install === undefined ? [] : [install]),
    ...(takeover === "offered" ? [commandLine({ stack }, "init", "--takeover")] : []),
    ...(unpinned.length > 0 ? [commandLine(scope, "pin", ...unpinned)] : []),
    secretsCommandLine(stack),
    commandLine(scope, "trust", "--all"),
    commandLine(scope, takeover === "begun" ? "preview" : "up"),
  ];
  return [folder === "" ? first : `cd ${shellWord(folder)} && ${first}`, ...others];
}
