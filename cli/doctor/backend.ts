/** Checks the login to Pulumi's backend, the stack in it, its lock, and the passphrase of its secrets. */

import { existsSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import * as z from "zod";
import { parseJson } from "../../components/shared/json";
import {
  describeLock,
  findLocks,
  hereNow,
  isStale,
} from "../../components/shared/pulumiFiles/locks";
import { expandHome } from "../../components/ssh/keyFile";
import { secretsCommandLine } from "../shared/project/secretsCommand";
import { storedLogin } from "../shared/stack/login";
import { findStack, listArguments, namesakesOf } from "../shared/stack/name";
import { type ProjectIdentity } from "../shared/stack/selection";
import { type Check, failed, ok, reasonOf, skipped, warning } from "./check";
import { type PulumiCall } from "./pulumiCall";

export interface OpenConfig {
  /** The decrypted settings, by their full names. */
  readonly values: ReadonlyMap<string, string>;
  readonly secrets: readonly string[];
}

export interface BackendChecks {
  readonly checks: readonly Check[];
  /** This is undefined if Pulumi could not read the settings. */
  readonly config?: OpenConfig;
  /** The backend's address; undefined unless the stack exists there. */
  readonly url?: string;
}

const stacksSchema = z.array(
  z.object({ name: z.string(), updateInProgress: z.boolean().optional() }),
);
const configSchema = z.record(
  z.string(),
  z.object({ value: z.string().optional(), secret: z.boolean().optional() }),
);

const LOGIN = "pulumi login, or for state in a local folder: pulumi login --local";
const PASSPHRASE =
  "set PULUMI_CONFIG_PASSPHRASE or PULUMI_CONFIG_PASSPHRASE_FILE to the stack's passphrase";

const whoamiSchema = z.object({ url: z.string().default("") });

/**
 * Returns the backend's address. It asks the CLI only about an encrypted login, because the CLI would start a login if
 * there is none.
 * @returns an empty text for a service whose address Pulumi does not print
 */
async function backendOf(
  pulumi: PulumiCall,
  project: ProjectIdentity,
  env: NodeJS.ProcessEnv,
): Promise<string | undefined> {
  const { backend, isEncrypted } = storedLogin(env);
  const named = env["PULUMI_BACKEND_URL"] || project.backend || backend;
  if (named) return named;
  if (isEncrypted)
    return whoamiSchema.safeParse(parseJson(await pulumi("whoami", "--json"))).data?.url ?? "";
  return env["PULUMI_ACCESS_TOKEN"] ? "https://api.pulumi.com" : undefined;
}

export async function checkBackend(
  pulumi: PulumiCall,
  project: ProjectIdentity,
  stack: string | undefined,
  env: NodeJS.ProcessEnv,
): Promise<BackendChecks> {
  const refused = (why: string): BackendChecks => ({
    checks: [failed("login", why, LOGIN), skipped("stack", "needs the login")],
  });
  let url: string | undefined;
  let stacks: z.infer<typeof stacksSchema>;
  const label = (): string => url || "the encrypted login";
  try {
    // Its options may hold keys.
    url = (await backendOf(pulumi, project, env))?.replace(/\?.*/s, "");
    if (url === undefined) return refused("not logged in to a backend for the state");
    const text = isUnusedFolder(url) ? "[]" : await pulumi(...listArguments(stack));
    const listed = stacksSchema.safeParse(parseJson(text));
    if (!listed.success) return refused(`${label()}: Pulumi's list of stacks cannot be read`);
    stacks = listed.data;
  } catch (error) {
    return refused(`${label()}: ${reasonOf(error).replace(/\?[^\s"]+/g, "")}`);
  }
  const login = ok("login", label());
  if (stack === undefined) {
    const fix = stacks.length > 0 ? "pulumi stack select, or --stack NAME" : "pulumi stack init";
    return { checks: [login, failed("stack", "none is selected", fix)] };
  }
  const found = findStack(stacks, stack);
  if (!found) {
    const [namesake] = namesakesOf(stacks, stack);
    const fix =
      namesake === undefined
        ? `${secretsCommandLine(stack)}; if it is deployed already, log in to its backend instead`
        : `name the one that exists: --stack ${namesake}, or pulumi stack select ${namesake}`;
    return { checks: [login, failed("stack", `${stack} does not exist in this backend`, fix)] };
  }
  const lock = checkLock(url, project, stack, found.updateInProgress);
  const { check, config } = await openConfig(pulumi, stack);
  return { checks: [login, ok("stack", stack), lock, check], config, url };
}

const localFolder = (url: string): string | undefined =>
  url.startsWith("file://") ? resolve(expandHome(url.slice("file://".length))) : undefined;

/** Returns whether a local backend's folder is still unused. Any command of Pulumi would write its metadata there. */
function isUnusedFolder(url: string): boolean {
  const folder = localFolder(url);
  return folder !== undefined && existsSync(folder) && !existsSync(join(folder, ".pulumi"));
}

/**
 * Checks whether a run holds the stack's lock.
 * @param isUpdating what Pulumi Cloud says
 */
export function checkLock(
  url: string,
  project: ProjectIdentity,
  stack: string,
  isUpdating = false,
): Check {
  const cancel = `pulumi cancel --stack ${stack}`;
  const wait = `wait for it; if that run is gone: ${cancel}`;
  if (url === "" || /^https?:/.test(url))
    return isUpdating ? warning("lock", "an update is in progress", wait) : ok("lock", "none");
  const state = localFolder(url);
  if (state === undefined)
    return skipped("lock", `locks in this backend cannot be read; ${cancel} releases one`);
  const folder = join(state, ".pulumi", "locks");
  // State from before Pulumi 3.61 has no folders for projects.
  const places = [join("organization", project.name, basename(stack)), basename(stack)];
  const owners = places
    .flatMap((place) => findLocks(join(folder, place)))
    .map(({ owner }) => owner);
  if (owners.length === 0) return ok("lock", "none");
  const text = owners.map((owner) => describeLock(owner, hereNow())).join("; ");
  return owners.every(isStale) ? failed("lock", text, cancel) : warning("lock", text, wait);
}

async function openConfig(
  pulumi: PulumiCall,
  stack: string,
): Promise<{ check: Check; config?: OpenConfig }> {
  try {
    const text = await pulumi("config", "--json", "--show-secrets", "--stack", stack);
    const parsed = configSchema.safeParse(parseJson(text));
    if (!parsed.success) throw new Error("Pulumi's list of settings cannot be read");
    const entries = Object.entries(parsed.data);
    const values = new Map(entries.map(([key, { value = "" }]) => [key, value]));
    const secrets = entries.flatMap(([, { secret, value = "" }]) => (secret ? [value] : []));
    const message =
      secrets.length > 0 ? "the stack's secrets can be decrypted" : "no encrypted settings";
    return { check: ok("decryption", message), config: { values, secrets } };
  } catch (error) {
    const why = reasonOf(error);
    // In a terminal, Pulumi asks for it.
    if (why.includes("passphrase must be set"))
      return { check: warning("decryption", "the passphrase is not set", PASSPHRASE) };
    const fix = why.includes("passphrase") ? PASSPHRASE : `see: pulumi config --stack ${stack}`;
    return { check: failed("decryption", why, fix) };
  }
}
