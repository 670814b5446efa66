/**
 * Reads the login that `pulumi login` has stored from the CLI's file, because the CLI would start one if there is none.
 */

import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

export interface StoredLogin {
  readonly backend: string | undefined;
  /** With PULUMI_CREDENTIAL_STORE, only the CLI can tell the backend. */
  readonly isEncrypted: boolean;
}

export const pulumiHome = (env: NodeJS.ProcessEnv): string =>
  env["PULUMI_HOME"] || join(homedir(), ".pulumi");

export function storedLogin(env: NodeJS.ProcessEnv): StoredLogin {
  const file = join(env["PULUMI_CREDENTIALS_PATH"] || pulumiHome(env), "credentials.json");
  try {
    const stored = JSON.parse(readFileSync(file, "utf8")) as Record<string, unknown>;
    const backend = typeof stored["current"] === "string" ? stored["current"] : undefined;
    return { backend, isEncrypted: "$pulumiSecureStore" in stored };
  } catch {
    return { backend: undefined, isEncrypted: false };
  }
}
