import * as z from "zod";
import { count, cutLists, list, parseOutput, record, text, type Parsed } from "../shared/untrusted";
import { factsSchema, type Facts, tailnetFact } from "./facts";
import { lackedPackages } from "./facts/gpu";
import { newErrorsFact } from "./facts/newErrors";
import { check } from "./facts/verdicts";

const wholeStep = z.object({
  name: text(120),
  status: z.enum(["ok", "changed", "failed", "held"]).default("ok"),
  error: text(1200).optional(),
});
export type Step = z.infer<typeof wholeStep>;

/** A step that has changed something is reported by its name alone. The host's log has the rest. */
const step = z.union([
  text(120).transform((name): Step => ({ name, status: "changed" })),
  wholeStep,
]);

/**
 * Describes the line that a command prints as its result on one host. Where the agent cannot start, sh prints a line
 * with `phase`, `ok` and `error` alone.
 */
export const verdictSchema = z
  .object({
    phase: z.enum([
      "stage",
      "fetch",
      "prepare",
      "secrets",
      "join",
      "activate",
      "absent",
      "arm",
      "disarm",
      "rollback",
      "restart",
      "drain",
      "pending",
    ]),
    node: text(128).default(""),
    /** Everything required succeeded. Optional steps may have failed: see the steps. */
    ok: z.boolean(),
    /** Says how the command ended. `blocked` means that another process holds the port, and nothing was changed. */
    outcome: z.enum(["ok", "failed", "blocked", "deferred", "rolled-back", "absent"]).optional(),
    /** The kind of job that has deferred the restart. */
    job: z.enum(["training", "evaluation"]).optional(),
    steps: list(step, 80).default([]),
    error: text(1200).optional(),
    /** Is set after a rollback: to which release, its commit if that is another one, and whether it became healthy. */
    rollback: z
      .object({
        to: text(64),
        commit: text(64).optional(),
        ok: z.boolean(),
        error: text(1200).optional(),
      })
      .optional(),
    /** Has remarks that are no failures, such as `not started at boot`, or competitors. */
    notes: list(text(400), 40).default([]),
    /** The positions of the notes which say that a service waits for a secret. */
    untilSecrets: list(count, 40).optional(),
    /** The host has begun to lead without the old leader's latest data. */
    lacksData: z.boolean().optional(),
    /** The venv that `prepare` leaves has a torch with which no job could train. The notes say why. */
    cannotTrain: z.boolean().optional(),
    /** The packages that this venv lacks. */
    lacks: lackedPackages.optional(),
    /** Says whether the daemon that ran at the takeover is back. It is left out if none was waited for. */
    oldDaemonAnswers: z.boolean().optional(),
    /** Dead-man timers, which undo a change unless the controller opens a new connection in time. */
    armed: list(text(64), 8).optional(),
    release: text(64).optional(),
    /** The digest of `p2p:daemonPaths` in a fetched commit, or null if that lacks one of them. */
    daemonCode: text(16).nullish(),
    /** Seconds for which new code was watched and stayed healthy; absent where it was not watched. */
    soaked: z.number().optional(),
    /** The canary was down, and has not shown that it works. It keeps the code, which another host still has to try. */
    staysUntried: z.boolean().optional(),
    /** Maps `claims`, `heartbeats` and `following` to the reason for which the soak has not shown that they go on. */
    notShown: record(text(120), 3).optional(),
    /** Names the training that the new daemon had begun, and that going back has ended. */
    endedTraining: text(200).optional(),
    /** The canary has rejected its code. These checks have failed, now or in an earlier trial. */
    failedChecks: list(check, 8).optional(),
    newErrors: newErrorsFact,
    /** The daemon is healthy on the wanted release, although the command has failed, as for a service. */
    switched: z.boolean().optional(),
    /** The ports that a DNAT rule forwards past our firewall, once `activate` has started the services. */
    forwardedPorts: list(count, 64).optional(),
    /** The device, after a join. */
    tailnet: tailnetFact
      .pick({ name: true, addresses: true, tags: true, keyExpiry: true, nodeId: true })
      .partial({ nodeId: true })
      .optional(),
  })
  .transform(({ outcome, ...rest }) => ({
    ...rest,
    outcome: outcome ?? (rest.ok ? "ok" : "failed"),
  }));

export type Verdict = z.infer<typeof verdictSchema>;

/** Reads a verdict from a command's output; never throws. */
export function parseVerdict(output: string): Parsed<Verdict> {
  return parseOutput("verdict", verdictSchema, output);
}

/** The agent sends at most 2 MiB (payload/agent/journal.py). The rest is for what login scripts print. */
const FACTS_LIMIT = 2304 * 1024;

/** The agent sends this in place of facts that are too long. */
const refusal = z.strictObject({ error: text(300) });

function withCutLists(facts: Facts, raw: unknown): Facts {
  const cut = cutLists(raw, facts).map((path) => `the end of ${path}`);
  return cut.length === 0 ? facts : { ...facts, omitted: [...(facts.omitted ?? []), ...cut] };
}

/** Reads facts from a probe's output; never throws. */
export function parseFacts(output: string): Parsed<Facts> {
  const facts = parseOutput("facts", factsSchema, output, FACTS_LIMIT, withCutLists);
  if (facts.ok) return facts;
  const refused = parseOutput("facts", refusal, output);
  return refused.ok ? { ok: false, error: `facts: ${refused.value.error}` } : facts;
}
