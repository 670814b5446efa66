/** Describes our commands to @bomb.sh/tab, which has the script for fish and finds the candidates for a word. */

import * as tab from "@bomb.sh/tab";
import { type Command } from "commander";
import { hostNames } from "./hostNames";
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
      const isHost = /host|pattern/.test(name) || (name === "name" && NAME_IS_HOST.test(place));
      if (isHost && !OTHER_HOSTS.test(place))
        for (const host of hostNames(words)) offer(earlierHosts + host, "");
    };

  const describe = (command: Command, entry: tab.Command): void => {
    const help = command.createHelp();
    for (const { long, short, flags, description, argChoices } of help.visibleOptions(command)) {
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
