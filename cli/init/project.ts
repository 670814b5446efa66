/** Renders the files of a new project. */

import { basename } from "node:path";
import { DEFAULT_INVENTORY } from "../shared/inventory/inventoryFile";
import { PROGRAM } from "../shared/project/program";
import { type NewFleet } from "./newFleet";
import { type Source } from "./source";
import { renderStackFile } from "./stackFile";

export const mainFile = (isModule: boolean): string => (isModule ? "index.cjs" : "index.js");

export interface NewProject extends Partial<NewFleet> {
  readonly name: string;
  readonly stack: string;
  /** Text of the inventory. */
  readonly inventory: string;
  readonly source: Source | undefined;
  /** The value of `p2p:ringrift`. */
  readonly ringrift: unknown;
  /** The value of `p2p:requirements`. @default none */
  readonly requirements?: readonly string[];
  /** The values of `p2p:cloudflare` and `p2p:mirror`. @default none */
  readonly network?: { readonly cloudflare?: unknown; readonly mirror?: unknown };
  /** Package specifier for npm. */
  readonly dependency: string;
  /** Whether an existing package.json says `"type": "module"`. */
  readonly isModule: boolean;
  /** The new files are made from these texts of this package. */
  readonly own: {
    readonly projectFile: string;
    /** Exact version of the Pulumi SDK that the package loads. */
    readonly sdk: string;
  };
}

/** Returns the text of each file, by its path. */
export function projectFiles(project: NewProject): ReadonlyMap<string, string> {
  const { name, stack, inventory, source, ringrift, dependency, isModule, own } = project;
  const { fleetId, inventoryFile = DEFAULT_INVENTORY } = project;
  const main = mainFile(isModule);
  const stackFile = `Pulumi.${basename(stack)}.yaml`;
  const [, oldestCli = ""] = /^requiredPulumiVersion: (.*)$/m.exec(own.projectFile) ?? [];
  const manifest = {
    private: true,
    dependencies: { "@pulumi/pulumi": own.sdk, "p2p-fleet": dependency },
  };
  return new Map([
    ["package.json", `${JSON.stringify(manifest, null, 2)}\n`],
    [
      "Pulumi.yaml",
      `# The backend finds this project's stacks by its name, so keep it. ${stackFile} has the settings.
name: ${JSON.stringify(name)}
description: Converges the fleet in ${DEFAULT_INVENTORY}.
main: ${main}
requiredPulumiVersion: ${oldestCli}
runtime:
  name: nodejs
  options:
    # Nothing here has to be compiled, so a run starts sooner.
    typescript: false
    # After every up, Pulumi prints all outputs: of the long ones only the names.
    nodeargs: --require p2p-fleet/bin/preload.js
`,
    ],
    [main, `${PROGRAM}\n`],
    [
      stackFile,
      renderStackFile(
        stack,
        { fleetId, source, ringrift, requirements: project.requirements, ...project.network },
        inventoryFile,
      ),
    ],
    [inventoryFile, inventory],
    [".gitignore", "node_modules/\n"],
  ]);
}
