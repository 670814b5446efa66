/** Converts another tool's file to an inventory. */

import { atomicWrite } from "../../components/shared/atomicWrite";
import { whyUnreadable } from "../../hosts/unreadable";
import { toYaml } from "../../hosts/yamlText";
import { replaceFile } from "../shared/fileEdits/replaceFile";
import { type ImportedHost } from "../shared/importers/importedHost";
import { importFile } from "../shared/importers/importFile";
import { printJson } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";

export interface ImportOptions {
  readonly output?: string;
  readonly force?: boolean;
  readonly json?: boolean;
}

export function runImport(file: string, options: ImportOptions): void {
  const { hosts, ignored } = importFile(file);
  if (options.output !== undefined) save(renderInventory(hosts), options.output, options.force);
  if (options.json) printJson({ file, output: options.output ?? null, hosts, ignored });
  else if (options.output === undefined) process.stdout.write(renderInventory(hosts));
  if (ignored.length > 0) process.stderr.write(`not taken over: ${ignored.join(", ")}\n`);
  // Only for a person: scripts read standard error as the list of what was left out.
  if (options.output !== undefined && process.stderr.isTTY)
    process.stderr.write("switch hosts on with: npx fleet enable HOSTS\n");
}

function save(text: string, output: string, force = false): void {
  if (force) return replaceFile(output, undefined, text);
  try {
    atomicWrite(output, text, { exclusive: true });
  } catch (error) {
    const exists = (error as NodeJS.ErrnoException).code === "EEXIST";
    throw new UsageError(
      exists ? `${output} exists` : `cannot write ${output}: ${whyUnreadable(error)}`,
      exists ? "--force replaces it" : undefined,
    );
  }
}

const HEADER = ` Nothing is deployed yet. Switch hosts on with: fleet enable HOSTS
 It sets p2p_enabled and ringrift_path, chooses the first voters, and pins the hosts' keys.`;

/** Renders the inventory with every host disabled, because the other file does not say where the daemon should run. */
export function renderInventory(hosts: readonly ImportedHost[]): string {
  const bodies = hosts.map(({ name, ...keys }) => [name, { ...keys, p2p_enabled: false }] as const);
  return toYaml({ hosts: new Map(bodies) }, { comment: HEADER });
}
