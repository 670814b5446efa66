/** Offers the variables that lift a hold for one run as flags. */

import { type Command, Option } from "commander";
import { flagOf, INSTALLED_VARIABLE, OVERRIDES } from "../../../components/fleet/common/overrides";

/** Adds the flags. Each sets its variable for this command, and for the programs that it starts. */
export function withOverrideOptions(command: Command, variables = Object.keys(OVERRIDES)): Command {
  for (const variable of variables) {
    const help = OVERRIDES[variable] ?? "";
    const flag = flagOf(variable) + (variable === INSTALLED_VARIABLE ? " <nodes>" : "");
    const option = new Option(flag, `${help} (${variable})`).helpGroup("Overrides for this run:");
    command.addOption(option).on(`option:${option.name()}`, (value?: string) => {
      process.env[variable] = value ?? "true";
    });
  }
  return command;
}
