/** Has the options of `fleet init`, and checks them before anything is written. */

import { existsSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { parseYaml } from "../../components/shared/pulumiFiles/projectFile";
import { UsageError } from "../shared/terminal/usageError";
import { hasSetting } from "./clone";
import { type HostChoice } from "./inventory";
import { type NetworkOptions } from "./network";

export interface InitOptions extends HostChoice, NetworkOptions {
  readonly from?: string;
  readonly repository?: string;
  readonly commit?: string;
  readonly stack: string;
  readonly install: boolean;
  readonly takeover?: boolean;
  readonly yes?: boolean;
  readonly json?: boolean;
}

/**
 * Checks the options.
 * @throws UsageError also for an option whose file exists, because it would have no effect
 */
export function checkOptions(folder: string, inventoryFile: string, options: InitOptions): void {
  const { stack, hosts, path, takeover } = options;
  checkStackName(folder, stack);
  const isNewProject = !existsSync(join(folder, "Pulumi.yaml"));
  if (takeover && isNewProject && !existsSync(join(folder, inventoryFile)))
    throw new UsageError(
      "--takeover needs the running fleet's inventory",
      `copy your ${inventoryFile} into the folder first`,
    );
  if ((hosts ?? path) !== undefined && existsSync(join(folder, inventoryFile)))
    throw new UsageError(
      `${inventoryFile} exists, and is not changed`,
      "npx fleet enable HOSTS switches hosts on",
    );
}

/**
 * Checks the options that become settings.
 * @param mayAdd is true if the file gets the settings that it lacks
 * @throws UsageError for an option that would have no effect
 */
export function checkSettingOptions(file: string, mayAdd: boolean, options: InitOptions): void {
  if (!existsSync(file)) return;
  const isKept = (name: string): boolean => !mayAdd || hasSetting(readFileSync(file, "utf8"), name);
  const { repository, tailnet, zone, mirror } = options;
  const advice = [
    repository !== undefined && isKept("source") && "set p2p:source there",
    tailnet && !mayAdd && "npx fleet pin tailscale turns the tailnet on",
    zone !== undefined &&
      isKept("cloudflare") &&
      "set p2p:cloudflare there: docs/network/tunnels.md",
    mirror !== undefined && isKept("mirror") && "set p2p:mirror there",
  ].filter(Boolean);
  if (advice.length > 0)
    throw new UsageError(`${basename(file)} exists, and is not changed`, advice.join("; "));
}

/** @throws UsageError for a name that Pulumi would refuse in this project */
function checkStackName(folder: string, stack: string): void {
  const parts = stack.split("/");
  if (parts.length > 3 || !parts.every((part) => /^(?!\.+$)[\w.-]{1,100}$/.test(part)))
    throw new UsageError(
      `--stack: expected letters, digits, . _ -, got ${JSON.stringify(stack)}`,
      "a stack is NAME, ORGANIZATION/NAME or ORGANIZATION/PROJECT/NAME",
    );
  const file = join(folder, "Pulumi.yaml");
  if (parts.length < 3 || !existsSync(file)) return;
  const project = parseYaml(file, readFileSync(file, "utf8"))["name"];
  if (parts[1] !== project)
    throw new UsageError(
      `--stack: the project is ${String(project)}, not ${parts[1]}`,
      `--stack ${parts[0]}/${parts[2]}`,
    );
}
