/** Describes our commands to @bomb.sh/tab, which has the script for fish and finds the candidates for a word. */

import * as tab from "@bomb.sh/tab";
import { type Command, Option } from "commander";
import { stackNames } from "../shared/stack/choice";
import { hostNames } from "../shared/stack/hostNames";
import { OWN_SCRIPTS } from "./scripts";

export function printScript(shell: string): void {
  const own = OWN_SCRIPTS[shell];
  if (own === undefined) tab.script(shell, "fleet", "fleet");
  else process.stdout.write(own);
}

/** The hosts of these commands are not those of the project's inventory. */
const OTHER_HOSTS = /^(lab|init)\b/;
/** These commands call a host's name `name`. */
const NAME_IS_HOST = /^(leader|silence|outputs --host)$/;

const OF_BOTH_RUNS = [
  new Option("-s, --stack <name>", "the stack"),
  new Option("--diff", "show each resource's changes"),
];
/** These commands pass Pulumi's options on without declaring them, so the common ones are listed here. */
const PASSED_ON: Readonly<Record<string, readonly Option[]>> = {
  preview: [...OF_BOTH_RUNS, new Option("--expect-no-changes", "fail if anything would change")],
  up: [
    ...OF_BOTH_RUNS,
    new Option("-y, --yes", "do not ask"),
    new Option("-f, --skip-preview", "run without a preview"),
  ],
};

/**
 * Prints the candidates for the word that is being typed.
 * @param words the command line after `fleet`; the last word is being typed, and may be empty
 */
export function printCandidates(program: Command, words: readonly string[]): void {
  const root = new tab.RootCommand();
  root.optionLookupMode = "local";
  // The library always forbids file names, and has no option for that.
  let directive = tab.ShellCompDirective.ShellCompDirectiveNoFileComp;
  Object.defineProperty(root, "directive", { get: () => directive, set: () => undefined });
  // A list of hosts is one word, with commas.
  const earlierHosts = /[^=]*,/.exec(words.at(-1) ?? "")?.[0] ?? "";

  /** The name of a value in the usage, such as `<hosts>`, says what it is. */
  const valuesOf =
    (place: string, name: string, choices: readonly string[] = []) =>
    (offer: tab.Complete): void => {
      for (const choice of choices) offer(choice, "");
      if (/file|folder/.test(name)) directive = tab.ShellCompDirective.ShellCompDirectiveDefault;
      if (place.endsWith(" --stack")) for (const stack of stackNames()) offer(stack, "");
      const isHost = /host|pattern/.test(name) || (name === "name" && NAME_IS_HOST.test(place));
      if (isHost && !OTHER_HOSTS.test(place))
        for (const host of hostNames(words)) offer(earlierHosts + host, "");
    };

  const describe = (command: Command, entry: tab.Command): void => {
    const help = command.createHelp();
    const options = [...help.visibleOptions(command), ...(PASSED_ON[entry.value] ?? [])];
    for (const { long, short, flags, description, argChoices } of options) {
      if (long === undefined) continue;
      const value = /[<[](.*)[>\]]/.exec(flags)?.[1];
      const values = value && valuesOf(`${entry.value} ${long}`, value, argChoices);
      if (values) entry.option(long.slice(2), description, values, short?.slice(1));
      else entry.option(long.slice(2), description, short?.slice(1));
    }
    for (const one of command.registeredArguments)
      entry.argument(one.name(), valuesOf(entry.value, one.name(), one.argChoices), one.variadic);
    for (const child of help.visibleCommands(command)) {
      const path = `${entry.value} ${child.name()}`.trimStart();
      describe(child, root.command(path, help.subcommandDescription(child)));
    }
  };

  describe(program, root);
  root.parse([...words]);
}
