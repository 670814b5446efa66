import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { pathForRealCli } from "../engine/launch/plugins";
import { type LabDirectory } from "./labDirectory";

/** The engine that runs the Pulumi program on a lab. */
export interface LabEngine {
  /** Path of the command. */
  readonly pulumi: string;
  /** Its environment variables. */
  readonly env: NodeJS.ProcessEnv;
}

const EMBEDDED = "embedded";

function choiceFile(directory: LabDirectory): string {
  return directory.file("engine");
}

/**
 * Sets the engine for a lab's later commands.
 * @param pulumi path of a real CLI; null: the embedded engine
 */
export function chooseLabEngine(directory: LabDirectory, pulumi: string | null): void {
  writeFileSync(choiceFile(directory), pulumi ?? EMBEDDED);
}

/** `$FLEET_PULUMI`, else the lab's setting, else the project's launcher, which chooses by itself. */
export function labEngine(
  directory: LabDirectory,
  env: NodeJS.ProcessEnv = process.env,
): LabEngine {
  const file = choiceFile(directory);
  const chosen = env.FLEET_PULUMI ?? (existsSync(file) ? readFileSync(file, "utf8") : undefined);
  const launcher = join(projectRoot(), "lab", "bin", "pulumi");
  const [path, own] = [env.PATH ?? "", dirname(launcher)];
  if (chosen === undefined || chosen === EMBEDDED) {
    const forced = chosen === EMBEDDED && { PULUMI_ENGINE: EMBEDDED };
    return { pulumi: launcher, env: { PATH: `${own}:${path}`, ...forced } };
  }
  const environment = { ...env, PATH: `${path}:${own}` };
  const places = { environment, folder: projectRoot(), ownFolder: own };
  return { pulumi: chosen, env: { PATH: pathForRealCli(places) } };
}
