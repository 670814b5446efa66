import * as fs from "node:fs";
import {
  hasSecure,
  openConfig,
  type ProgramConfig,
} from "../../../components/shared/pulumiFiles/openConfig";
import { isRecord } from "../../../components/shared/pulumiFiles/projectFile";
import { type Cipher } from "../crypto/passphrase";
import { Cipher as PassphraseCipher } from "../crypto/passphrase";
import { Vault } from "../crypto/vault";
import { type Masker } from "../display/mask";
import { loadProject, type Project } from "../project/project";
import {
  openCipher,
  readPassphrase,
  readStackFile,
  stackFilePath,
  type StackFile,
} from "../project/stackConfig";
import { resolveStack } from "../project/workspace";
import { readDeployment, readSalt, type Deployment } from "../state/checkpoint";
import { Store, type StackId } from "../state/store";
import { SECRET, SIGNATURE_KEY, type Value } from "../wire";

export interface GlobalOptions {
  cwd?: string;
  stack?: string;
  /** Settings file in place of Pulumi.<stack>.yaml. */
  configFile?: string;
}

/** A stack's project and files. Its state is not decrypted yet. */
export interface StackLocation {
  project: Project;
  store: Store;
  id: StackId;
  stackFile: StackFile;
  environment: NodeJS.ProcessEnv;
}

/** @throws EngineError when there is no project, no stack is named, or it does not exist. */
export function findStack(options: GlobalOptions, environment: NodeJS.ProcessEnv): StackLocation {
  const project = loadProject(options.cwd ?? process.cwd(), options.configFile);
  const store = Store.fromEnvironment(environment);
  const id = resolveStack(project, store, environment, options.stack);
  const stackFile = readStackFile(stackFilePath(project, id.stack));
  return { project, store, id, stackFile, environment };
}

/**
 * Creates the stack in this backend if the project has settings for it. A name without settings is refused as a
 * probable typo.
 */
export function makeStackIfSettingsExist(place: StackLocation): void {
  const { store, id, stackFile } = place;
  if (!store.exists(id) && fs.existsSync(stackFile.file)) store.write(id, undefined);
}

/** A stack whose state and settings are decrypted. */
export interface Session extends StackLocation {
  vault: Vault;
  config: ProgramConfig;
  deployment: Deployment;
}

/** Decrypts state and settings, and masks every secret in them from then on. */
export async function openSession(place: StackLocation, masker: Masker): Promise<Session> {
  const raw = place.store.read(place.id);
  const stateSalt = saltOf(raw);
  const cipher = await openCipher(place.stackFile, place.environment, stateSalt);
  const config = openConfig(place.project, place.stackFile, cipher);
  for (const key of config.secretKeys) masker.learnText(config.values[key] ?? "");
  masker.learnText(readPassphrase(place.environment));
  const vault = new Vault(cipher);
  const deployment = await openDeployment(raw, vault, cipher, place.environment);
  for (const { inputs, outputs } of deployment.resources) {
    masker.learn(inputs);
    masker.learn(outputs);
  }
  return { ...place, vault, config, deployment };
}

/** Decrypts a deployment. Its secrets may use another salt than the stack. */
export async function openDeployment(
  raw: unknown,
  vault: Vault,
  cipher: Cipher,
  environment: NodeJS.ProcessEnv,
): Promise<Deployment> {
  const salt = saltOf(raw);
  if (salt === undefined || salt === cipher.salt) {
    return readDeployment(raw, (value) => vault.open(value));
  }
  const other = new Vault(await PassphraseCipher.open(readPassphrase(environment), salt));
  return readDeployment(raw, (value) => other.open(value));
}

/** Reads a state, and needs the passphrase only if it has secrets. */
export async function openStateOnly(
  place: StackLocation,
): Promise<{ deployment: Deployment; raw: unknown }> {
  const raw = place.store.read(place.id);
  if (!holdsSecret(raw)) return { deployment: readDeployment(raw, (value) => value), raw };
  const cipher = await openCipher(place.stackFile, place.environment, saltOf(raw));
  const vault = new Vault(cipher);
  return { deployment: await openDeployment(raw, vault, cipher, place.environment), raw };
}

/** Reads the settings, and needs the passphrase only if one is secret. */
export async function openConfigOnly(place: StackLocation): Promise<ProgramConfig> {
  const needsCipher = hasSecure(place.stackFile.config);
  const cipher = needsCipher
    ? await openCipher(place.stackFile, place.environment, undefined)
    : undefined;
  return openConfig(place.project, place.stackFile, cipher);
}

function saltOf(raw: unknown): string | undefined {
  return isRecord(raw) ? readSalt(raw["secrets_providers"]) : undefined;
}

function holdsSecret(raw: unknown): boolean {
  if (Array.isArray(raw)) return raw.some(holdsSecret);
  if (!isRecord(raw)) return false;
  if (raw[SIGNATURE_KEY] === SECRET) return true;
  return Object.values(raw as Record<string, Value>).some(holdsSecret);
}
