/** Probes hosts over SSH before anything is changed there. A host's failure is a result, never an exception. */

import { type Client } from "ssh2";
import { clean } from "../../shared/untrusted";
import { type Budget, budgetOf } from "../../ssh/budget";
import { withLogin } from "../../ssh/dial";
import { makeDialContext, type DialContext } from "../../ssh/dialContext";
import { execute, NoAnswer, type RemoteResult } from "../../ssh/exec";
import { DialFailure, TooSlow, Untrusted } from "../../ssh/failure";
import { errorLine, saying } from "../../ssh/output";
import { endpointOf, noteLimit } from "../../ssh/recentAnswers";
import { FAULT_SIGNS } from "../facts/codeFaults";
import { findStorageProblem } from "../facts/storage";
import { briefProbeScript, probeScript, residentRequest } from "../remoteText";
import { parseFacts } from "../verdict";
import { type ProbeOptions, type ProbeResult, type ProbeTarget } from "./types";

/**
 * Probes all hosts in parallel. Handshakes are limited by this machine's cores, scripts by `parallel`, and hosts behind
 * one gateway are dialled one at a time. These waits do not count against a host's deadline, and stalled hosts do not
 * prolong them. A host that keeps responding gets more time.
 *
 * @param keepsAgent true to leave each host's agent running for the later commands on its connection
 * @returns one result for each target, in the targets' order; never rejects
 */
export async function probeFleet(
  targets: readonly ProbeTarget[],
  options: ProbeOptions = {},
  keepsAgent = false,
): Promise<Map<string, ProbeResult>> {
  const dialContext = makeDialContext(options.parallel);
  const results = await Promise.all(
    targets.map(async (target): Promise<readonly [string, ProbeResult]> => {
      const result = await probeOn(dialContext, target, budgetOf(options), keepsAgent);
      options.onResult?.(target.name, result);
      return [target.name, result];
    }),
  );
  await dialContext.credentials.close();
  return new Map(results);
}

async function probeOn(
  dialContext: DialContext,
  target: ProbeTarget,
  budget: Budget,
  keepsAgent: boolean,
): Promise<ProbeResult> {
  try {
    const collect = (client: Client): Promise<ProbeResult> =>
      dialContext.scripts(() => collectFacts(client, target, budget, keepsAgent), budget);
    return await withLogin(target.connection, dialContext, budget, collect, { isReadOnly: true });
  } catch (error) {
    const milliseconds = budget.spent;
    if (error instanceof Untrusted)
      return {
        class: "untrusted",
        reason: `${error.message}; to see it and record it: npx fleet trust --all`,
      };
    if (error instanceof DialFailure) {
      const { kind, message: reason, keyFault } = error;
      return { class: "unreachable", kind, reason, milliseconds, ...(keyFault && { keyFault }) };
    }
    if (error instanceof TooSlow)
      return { class: "slow", reason: `${error.message} (p2p:probeSeconds)`, milliseconds };
    if (error instanceof NoAnswer)
      return { class: "degraded", facts: null, reason: error.message, milliseconds };
    const reason = `the probe itself failed: ${clean(String(error)).slice(0, 200)}`;
    return { class: "unreachable", kind: "closed", reason, milliseconds };
  }
}

/** Runs the facts script, which is already on most hosts, and parses its one line. */
async function collectFacts(
  client: Client,
  target: ProbeTarget,
  budget: Budget,
  keepsAgent: boolean,
): Promise<ProbeResult> {
  const limit = Math.ceil(budget.longest / 1000);
  const request = { ...target.request, faults: FAULT_SIGNS };
  const brief = keepsAgent
    ? residentRequest("facts", JSON.stringify(request), limit)
    : briefProbeScript(request, limit);
  let result = await execute(client, brief, budget);
  let parsed = parseFacts(result.stdout);
  if (!parsed.ok) {
    result = await execute(client, probeScript(request, limit), budget);
    parsed = parseFacts(result.stdout);
  }
  const milliseconds = budget.spent;
  if (!parsed.ok) {
    const reason = `logged in, but the script gave no facts: ${whyNot(result, parsed.error)}`;
    return { class: "degraded", facts: null, reason, milliseconds };
  }
  const facts = parsed.value;
  if (facts.limitsConnections) noteLimit(endpointOf(target.connection));
  const reason =
    findStorageProblem(facts, "hung") ?? shortcoming(facts, target.connection.user, result.stderr);
  if (reason !== null) return { class: "degraded", facts, reason, milliseconds };
  return { class: "ready", facts, milliseconds };
}

function shortcoming(
  facts: { error: string | null; python: unknown; init: string; elevated: boolean },
  user: string,
  stderr: string,
): string | null {
  if (facts.python === null && facts.init === "launchd")
    return "python3 is missing or does not run; run this on the Mac: xcode-select --install";
  if (facts.python === null) return "python3 is missing";
  // Without root several checks fail, all for this reason.
  if (!facts.elevated) {
    const words = clean(stderr)
      .split("\n")
      .filter((line) => line.includes("sudo: "))
      .at(-1);
    return `${user} is neither root nor has passwordless sudo${words ? saying(words) : ""}`;
  }
  return facts.error;
}

/** Returns why the script gave no facts. Its error, or else its last line, explains more than the JSON error. */
function whyNot({ code, stderr }: RemoteResult, parseError: string): string {
  const last = errorLine(stderr) ?? clean(stderr).trim().split("\n").at(-1)?.slice(0, 200);
  if (code === 124 || code === 137) return "it ran out of time on the host";
  if (code !== 0 && last) return `exit code ${code ?? "unknown"}, ${last}`;
  return parseError;
}
