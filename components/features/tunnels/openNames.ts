/** Requests the fleet's names without the service token, to find those that are open to everyone. */

import { type IncomingHttpHeaders } from "node:http";
import pLimit from "p-limit";
import { sendRequest } from "../../shared/http";

export interface OpenNames {
  /** Names whose node answers without the token, sorted. */
  readonly open: readonly string[];
  /** Names with an unknown result, sorted: no response, or only an error. */
  readonly unknown: readonly string[];
  /** Names at which the edge answers with a challenge, which hides whether Access guards them; absent if there are none. */
  readonly challenged?: readonly string[];
}

type Answer = boolean | "challenge" | undefined;

const PARALLEL = 32;
const DEADLINE_MS = 10_000;
/** A path that every tunnel allows. */
const PATH = "/health";

export async function findOpenNames(hostnames: readonly string[]): Promise<OpenNames> {
  const limit = pLimit(PARALLEL);
  const answers = await Promise.all(
    hostnames.map((name) => limit(async () => [name, await checkName(name)] as const)),
  );
  const namesWith = (wanted: Answer): string[] =>
    answers.flatMap(([name, isOpen]) => (isOpen === wanted ? [name] : [])).sort();
  const challenged = namesWith("challenge");
  return {
    open: namesWith(true),
    unknown: namesWith(undefined),
    ...(challenged.length > 0 && { challenged }),
  };
}

/** Returns whether a name is open to everyone; undefined if that is unknown. */
async function checkName(hostname: string): Promise<Answer> {
  try {
    const { status, headers } = await sendRequest(`https://${hostname}${PATH}`, {
      // The edge may challenge clients without a User-Agent.
      headers: { "user-agent": "p2p-fleet" },
      redirect: "manual",
      deadline: DEADLINE_MS,
      // The name of a node that is down answers with 5xx; `status` does not wait for retries.
      idempotent: false,
    });
    return isOpenResponse(status, Object.fromEntries(headers));
  } catch {
    return undefined;
  }
}

/**
 * Returns whether a response shows an open name; undefined if it proves nothing. Access refuses with 403, or redirects
 * to a login page.
 */
export function isOpenResponse(status: number, headers: IncomingHttpHeaders): Answer {
  if (headers["cf-mitigated"] === "challenge") return "challenge";
  // A path forwarder also refuses other clients, but with Access the request would not have reached it.
  if ((status >= 200 && status < 300) || headers["x-p2p-fault"] !== undefined) return true;
  return status === 403 || (status >= 300 && status < 400) ? false : undefined;
}
