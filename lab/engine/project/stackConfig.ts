import * as fs from "node:fs";
import * as path from "node:path";
import { parseDocument } from "yaml";
import { isRecord, parseYaml } from "../../../components/shared/pulumiFiles/projectFile";
import { Cipher } from "../crypto/passphrase";
import { EngineError, Unsupported } from "../errors";
import { writeAtomically } from "../state/store";
import { type Project } from "./project";

/** A stack's settings file, Pulumi.<stack>.yaml, with its secrets still encrypted. */
export interface StackFile {
  file: string;
  salt: string | undefined;
  config: Record<string, unknown>;
}

export function stackFilePath(project: Project, stack: string): string {
  return project.stackConfigFile ?? path.join(project.stackConfigFolder, `Pulumi.${stack}.yaml`);
}

/** Reads Pulumi.<stack>.yaml; a missing file counts as empty. */
export function readStackFile(file: string): StackFile {
  if (!fs.existsSync(file)) return { file, salt: undefined, config: {} };
  const raw = parseYaml(file, fs.readFileSync(file, "utf8"));
  if (raw["environment"] !== undefined) throw new Unsupported(`"environment" (ESC) in ${file}`);
  const provider = raw["secretsprovider"];
  if (provider !== undefined && provider !== "passphrase" && provider !== "default") {
    throw new Unsupported(
      `the secrets provider "${String(provider)}" in ${file} (only passphrase)`,
    );
  }
  const salt = raw["encryptionsalt"];
  return {
    file,
    salt: typeof salt === "string" ? salt : undefined,
    config: isRecord(raw["config"]) ? raw["config"] : {},
  };
}

/** Edits a settings file and keeps the rest of it, comments included. */
export function editStackFile(
  file: string,
  edit: (document: ReturnType<typeof parseDocument>) => void,
): void {
  const text = fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
  const document = parseDocument(text === "" ? "{}" : text);
  if (text === "" || document.contents === null)
    document.contents = document.createNode({}) as never;
  edit(document);
  const flow = document.contents as { flow?: boolean } | null;
  if (flow) flow.flow = false;
  const mode = fs.existsSync(file) ? fs.statSync(file).mode & 0o777 : 0o644;
  writeAtomically(file, document.toString({ lineWidth: 0 }), mode);
}

/**
 * The passphrase from the environment.
 * @throws EngineError when there is none
 */
export function readPassphrase(environment: NodeJS.ProcessEnv): string {
  const direct = environment["PULUMI_CONFIG_PASSPHRASE"];
  if (direct !== undefined) return direct;
  const file = environment["PULUMI_CONFIG_PASSPHRASE_FILE"];
  if (file) {
    if (!fs.existsSync(file)) {
      throw new EngineError(`PULUMI_CONFIG_PASSPHRASE_FILE: ${file} does not exist`);
    }
    return fs.readFileSync(file, "utf8").trim();
  }
  throw new EngineError(
    "passphrase must be set with PULUMI_CONFIG_PASSPHRASE or PULUMI_CONFIG_PASSPHRASE_FILE",
  );
}

/** The stack's cipher. With `create`, a missing salt is created and stored. */
export async function openCipher(
  stackFile: StackFile,
  environment: NodeJS.ProcessEnv,
  fallbackSalt: string | undefined,
): Promise<Cipher> {
  const salt = stackFile.salt ?? fallbackSalt;
  const passphrase = readPassphrase(environment);
  if (salt !== undefined) return Cipher.open(passphrase, salt);
  const cipher = await Cipher.create(passphrase);
  editStackFile(stackFile.file, (document) => document.set("encryptionsalt", cipher.salt));
  return cipher;
}
