/** Reads commands, settings and outputs from the code. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Command } from "commander";
import { parse } from "yaml";
import { fleetCommand } from "../../cli/main";
import { SECRET_MEANINGS } from "../../components/fleet/settings/secrets";

export interface CommandShape {
  /** With its parent commands: `fleet lab up`. */
  readonly name: string;
  /** Its arguments, such as `[file]`. */
  readonly usage: string;
  readonly options: readonly { readonly flags: string }[];
}

export interface PublicSurface {
  readonly commands: readonly CommandShape[];
  /** Setting → type. */
  readonly settings: Readonly<Record<string, string>>;
  /** Output → meaning. */
  readonly outputs: Readonly<Record<string, string>>;
}

/** @param root the project's folder */
export function publicSurface(root = process.cwd()): PublicSurface {
  const { config } = parse(readFileSync(join(root, "Pulumi.yaml"), "utf8")) as {
    config: Readonly<Record<string, { type?: string }>>;
  };
  const settings = Object.entries(config).map(([name, { type }]) => [name, type ?? "any"]);
  return {
    commands: shapesOf(fleetCommand(), ""),
    settings: Object.fromEntries([
      ...settings,
      ...Object.keys(SECRET_MEANINGS).map((name) => [name, "secret"]),
    ]) as Record<string, string>,
    outputs: outputsOf(readFileSync(join(root, "bin", "program.d.ts"), "utf8")),
  };
}

function shapesOf(command: Command, above: string): CommandShape[] {
  const name = `${above}${command.name()}`;
  const usage = command.registeredArguments
    .map((argument) => {
      const word = `${argument.name()}${argument.variadic ? "..." : ""}`;
      return argument.required ? `<${word}>` : `[${word}]`;
    })
    .join(" ");
  const options = command.options.filter(({ hidden }) => !hidden).map(({ flags }) => ({ flags }));
  const visible = command.createHelp().visibleCommands(command);
  const children = command.commands.filter((one) => visible.includes(one));
  const own = command.commands.length > 0 && options.length === 0 ? [] : [{ name, usage, options }];
  return [...own, ...children.flatMap((one) => shapesOf(one, `${name} `))];
}

/** The members of the declared interface, each with its comment. */
function outputsOf(declaration: string): Record<string, string> {
  const body = /interface FleetOutputs \{\n([\s\S]*?)\n {2}\}/.exec(declaration)?.[1] ?? "";
  const members = body.matchAll(/^ {4}(?:\/\*\* (.*) \*\/\n {4})?readonly (\w+)\??:/gm);
  return Object.fromEntries([...members].map(([, comment = "", name = ""]) => [name, comment]));
}
