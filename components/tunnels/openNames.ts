/** Requests the fleet's names without the service token, to find those that are open to everyone. */

import { type IncomingHttpHeaders } from "node:http";
import { type RequestOptions, request } from "node:https";
import pLimit from "p-limit";

export interface OpenNames {
  /** Names whose node answers without the token, sorted. */
  readonly open: readonly string[];
  /** Names with an unknown result, sorted: no response, or only an error. */
  readonly unknown: readonly string[];
}

const PARALLEL = 32;
const DEADLINE_MS = 10_000;
/** A path that every tunnel allows. */
const PATH = "/health";

/**
 * @param options additional ones for each request
 */
export async function findOpenNames(
  hostnames: readonly string[],
  options: RequestOptions = {},
): Promise<OpenNames> {
  const limit = pLimit(PARALLEL);
  const answers = await Promise.all(
    hostnames.map((name) => limit(async () => [name, await ask(name, options)] as const)),
  );
  const those = (wanted: boolean | undefined): string[] =>
    answers.flatMap(([name, isOpen]) => (isOpen === wanted ? [name] : [])).sort();
  return { open: those(true), unknown: those(undefined) };
}

/** Whether a name is open to everyone; undefined if unknown. */
function ask(hostname: string, options: RequestOptions): Promise<boolean | undefined> {
  // The edge may challenge clients without a User-Agent.
  const headers = { host: hostname, "user-agent": "p2p-fleet" };
  const signal = AbortSignal.timeout(DEADLINE_MS);
  const target = { host: hostname, servername: hostname, path: PATH, headers, signal };
  return new Promise((resolve) => {
    request({ ...target, ...options }, (response) => {
      resolve(isOpenResponse(response.statusCode ?? 0, response.headers));
      response.destroy();
    })
      .on("error", () => resolve(undefined))
      .end();
  });
}

/** Access refuses with 403, or redirects to a login page. Other responses come from the node, or prove nothing. */
export function isOpenResponse(status: number, headers: IncomingHttpHeaders): boolean | undefined {
  // A path forwarder also refuses other clients, but with Access the request would not have reached it.
  if ((status >= 200 && status < 300) || headers["x-p2p-fault"] !== undefined) return true;
  return status === 403 || (status >= 300 && status < 400) ? false : undefined;
}
