/** Saves the stack's state, installs a version with npm or pnpm, and previews the fleet with it. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isOlder } from "../../components/shared/version";
import { allowSource, forbidFetching, NPMRC } from "../shared/project/npmrc";
import { allowUnbuiltPackages } from "../shared/project/pnpm";
import { PULUMI_EXIT_CODE } from "../shared/pulumiRuns/recapLast";
import { stackForPulumi } from "../shared/stack/choice";
import { foreground } from "../shared/terminal/foreground";
import { UsageError } from "../shared/terminal/usageError";
import { previewBriefly } from "./preview";
import { saveState } from "./saveState";

export interface UpgradeOptions {
  readonly stack?: string;
  /** Shows the whole preview. */
  readonly diff?: boolean;
}

interface Manifest {
  readonly version?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
}

const PACKAGE = "p2p-fleet";
const SDK = "@pulumi/pulumi";

/**
 * Upgrades the project, and returns the exit code.
 * @param folder the project's folder
 * @param given a package specifier for npm
 */
export async function upgrade(
  folder: string,
  given: string | undefined,
  options: UpgradeOptions,
): Promise<number> {
  const present = readManifest(folder).dependencies?.[PACKAGE];
  if (present === undefined)
    throw new UsageError(
      `no package.json here names ${PACKAGE}`,
      "run this in your project's folder; fleet init makes one",
    );
  const wanted = given ?? newestOf(present);
  const stack = options.stack ?? stackForPulumi(folder).name;
  const stackWords = stack === undefined ? [] : ["--stack", stack];
  const saving = trySaving(folder, stack);
  const failure = await install(folder, wanted);
  if (failure !== 0) return failure;

  const installed = join("node_modules", PACKAGE);
  const { version } = readManifest(join(folder, installed));
  say(`${PACKAGE} ${version} is installed; ${join(installed, "CHANGELOG.md")} says what is new`);
  const fleet = join(folder, installed, "bin", "fleet.js");
  const preview = [process.execPath, fleet, "preview"];
  // A red fleet is no failure of the upgrade.
  const place = { cwd: folder, env: { ...process.env, [PULUMI_EXIT_CODE]: "1" } };
  const code = await (options.diff
    ? foreground([...preview, "--diff", ...stackWords], place)
    : previewBriefly([...preview, ...stackWords], place));
  const command = (...words: string[]) => [...words, ...stackWords].join(" ");
  if (!options.diff) say(`the whole preview: ${command("npx fleet preview --diff")}`);
  if ("file" in saving) {
    say(`the stack's state is saved in ${saving.file}`);
    say(`the way back: ${join(installed, "docs", "operate", "upgrade.md")}#going-back`);
  } else {
    say(`warning: the stack's state is NOT saved: ${saving.why}`);
    say(`for a way back, save it before up: ${command("pulumi stack export --file FILE")}`);
  }
  return code;
}

function say(text: string): void {
  process.stderr.write(`fleet: ${text}\n`);
}

/** Tries to save the state. A failure does not stop the installation, because only `up` changes the state. */
function trySaving(folder: string, stack: string | undefined): { file: string } | { why: string } {
  try {
    return { file: saveState(folder, stack) };
  } catch (error) {
    return { why: (error as Error).message };
  }
}

/** Installs the package and its SDK, and returns the package manager's exit code. */
async function install(folder: string, wanted: string): Promise<number> {
  const manager = existsSync(join(folder, "pnpm-lock.yaml")) ? ["pnpm", "add"] : ["npm", "install"];
  if (manager[0] === "npm" && allowSource(folder, wanted))
    say(`${NPMRC} now lets npm 12 install from that source; commit it too`);
  if (forbidFetching(folder)) say(`${NPMRC} now keeps npx from fetching packages; commit it too`);
  const workspace = manager[0] === "pnpm" ? allowUnbuiltPackages(folder) : undefined;
  if (workspace !== undefined)
    say(`${workspace} now lets pnpm 12 install the package; commit it too`);
  const add = (...words: string[]) => foreground([...manager, ...words], { cwd: folder });
  const code = await add(wanted);
  if (code !== 0) return code;
  // The program and its runner need the same SDK: outputs of one copy are not recognized by another.
  const sdk = readManifest(join(folder, "node_modules", PACKAGE)).dependencies?.[SDK];
  const pinned = readManifest(folder).dependencies?.[SDK];
  if (sdk === undefined || pinned === undefined) return 0;
  const oldest = sdk.replace("^", "");
  const sdkFolder = join(folder, "node_modules", SDK);
  const own = (existsSync(sdkFolder) ? readManifest(sdkFolder).version : undefined) ?? pinned;
  return isOlder(own, oldest) ? add("--save-exact", `${SDK}@${oldest}`) : 0;
}

function readManifest(folder: string): Manifest {
  const file = join(folder, "package.json");
  return existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as Manifest) : {};
}

/**
 * Returns the specifier of package.json again, with which npm finds the newest version.
 * @throws UsageError if it cannot have newer versions
 */
function newestOf(present: string): string {
  if (/^file:|\.tgz$/.test(present))
    throw new UsageError(
      `${PACKAGE} comes from ${present}`,
      "name the newer one: npx fleet upgrade PACKAGE",
    );
  return present;
}
