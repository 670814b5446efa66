/** Builds the recap of a run as one object, from which the terminal and Markdown texts are made. */

import { type VoterPlan } from "../../../hosts/plan/types";
import { type FailedCheck } from "../checks/text";
import { PROBE_OFF } from "../conditions/probe";
import { remediesFor, type Remedy } from "../conditions/catalogue";
import { type Note } from "../../host/notes/note";
import { type BadCommit } from "./badCommit";
import { groupBy } from "./groupBy";
import { type Leadership } from "../leader/leadership";
import { NO_CONTACT, NOBODY_ASKED, type NoContact, describeNoContact } from "./noContact";
import { type Debt, type Outcome, type OutcomeKind } from "./outcome";
import { type Judgement } from "./policy";
import { limitFor } from "./retry";

export interface RecapLeader extends Pick<Leadership, "state" | "planned" | "leaders"> {
  /** The state in words; in a preview, with what `up` would change. */
  readonly text: string;
}

export interface Recap {
  /** The version of p2p-fleet. It is missing in the recap of an older one. */
  readonly version?: string;
  readonly light: Judgement["light"];
  readonly reasons: readonly string[];
  /** The conditions behind the light; left out if there are none, and in the recap of an older version. */
  readonly conditions?: readonly Remedy[];
  readonly voters: {
    readonly declared: number;
    readonly effective: number;
    /**
     * Counts the voters that are alive after the run. It is missing if that is unknown, and in an older version's
     * recap.
     */
    readonly alive?: number;
    readonly quorum: number;
    /** Voters that are alive, else the effective ones, minus the quorum. With `noContact`, none counts. */
    readonly margin: number;
    /** Is set if this machine reaches no host, so that nothing is known about the voters. */
    readonly noContact?: NoContact;
  };
  /** This is null if no daemon is meant to run, and missing in the recap of an older version. */
  readonly leader?: RecapLeader | null;
  /** Hosts by outcome, worst first; `detail` is what changed, why it failed, or why it is pending. */
  readonly groups: readonly {
    readonly kind: OutcomeKind;
    readonly detail: string;
    /** The changes of `detail` in the user's terms; only where the run changes something. */
    readonly summary?: string;
    readonly code?: Outcome["code"];
    readonly line?: Outcome["line"];
    readonly also?: Outcome["also"];
    readonly hosts: readonly string[];
  }[];
  readonly providers: readonly {
    readonly provider: string;
    readonly hosts: number;
    readonly well: number;
  }[];
  readonly notes: readonly { readonly note: string; readonly hosts: readonly string[] }[];
  /** Notes about the whole fleet; missing in the recap of an older version. */
  readonly notices?: readonly string[];
  /** The notes and notices that have a short form; left out if none has. */
  readonly shortForms?: readonly Note[];
  /** The next step of a takeover, or the way back from a release with which the leader serves no claim. */
  readonly next?: NextStep;
  /** The reasons that no run can mend; left out if there are none. */
  readonly forOperator?: readonly string[];
  /** Paths, relays and monitors that carry no requests; left out if there are none. */
  readonly failedChecks?: readonly FailedCheck[];
  /** Pending hosts, since when and why; oldest first. */
  readonly debts: readonly ({ readonly hosts: readonly string[] } & Debt)[];
  /** Hosts that were pending before this run and no longer are; oldest first. */
  readonly paid: readonly { readonly since: string; readonly hosts: readonly string[] }[];
  /** Value for `p2p:limit` that retries the pending and failed hosts; null if there are none. */
  readonly retry: string | null;
  /** A new commit that failed and was rolled back; left out if there is none. */
  readonly badCommit?: BadCommit;
  /** The host patterns for which the run's overrides were meant; left out without overrides, or if that is all hosts. */
  readonly overrideLimit?: readonly string[];
}

export interface RecapInput extends Pick<
  Recap,
  | "version"
  | "leader"
  | "notices"
  | "shortForms"
  | "next"
  | "forOperator"
  | "failedChecks"
  | "badCommit"
  | "overrideLimit"
> {
  readonly outcomes: readonly Outcome[];
  readonly debts: Readonly<Record<string, Debt>>;
  /** Pending hosts before this run. @default none */
  readonly previous?: Readonly<Record<string, Debt>>;
  readonly judgement: Judgement;
  readonly voters: VoterPlan;
  /** Voters that are alive after the run. @default unknown */
  readonly alive?: number;
  /** @default a host was reached */
  readonly noContact?: NoContact;
  /** Hosts that another run cannot help. @default none */
  readonly selfManaged?: readonly string[];
}

const ORDER: readonly OutcomeKind[] = [
  "failed",
  "blocked",
  "held",
  "isolated",
  "unreachable",
  "untrusted",
  "refused",
  "deferred",
  "awaited",
  "unchecked",
  "limited",
  "planned",
  "changed",
  "healthy",
  "member",
  "absent",
  "skipped",
];
const RETRY: readonly OutcomeKind[] = [
  "failed",
  "blocked",
  "held",
  "deferred",
  "unreachable",
  "untrusted",
];
const WELL: readonly OutcomeKind[] = ["healthy", "changed", "member"];
const PAID: readonly OutcomeKind[] = ["healthy", "changed", "member", "absent"];
const NO_NODE: readonly OutcomeKind[] = ["skipped", "refused", "absent"];

export function makeRecap(input: RecapInput): Recap {
  const { outcomes, debts, previous, judgement, voters, alive, noContact, leader, notices } = input;
  const { light, reasons } = judgement;
  const { declared, effective, quorum } = voters;
  const names = (members: readonly { readonly host: string }[]) =>
    members.map(({ host }) => host).sort();
  const groups = groupBy(
    outcomes,
    ({ kind, detail, summary, also }) => JSON.stringify([kind, detail, summary ?? "", also]),
    ([first], members) => ({
      kind: first.kind,
      detail: first.detail,
      ...(first.code && { code: first.code }),
      ...(first.line && { line: first.line }),
      ...(first.also && { also: first.also }),
      ...(first.summary === undefined ? {} : { summary: first.summary }),
      hosts: names(members),
    }),
  );
  const nodes = outcomes.filter(({ kind }) => !NO_NODE.includes(kind));
  const noted = outcomes.flatMap(({ host, notes }) => notes.map((note) => ({ host, note })));
  const pending = Object.entries(debts).map(([host, debt]) => ({ host, ...debt }));
  const settled = outcomes.flatMap(({ host, kind }) => {
    const debt = previous?.[host];
    return debt && PAID.includes(kind) ? [{ host, since: debt.since }] : [];
  });
  const reasonsOfHosts = outcomes.flatMap((outcome) => [outcome, ...(outcome.also ?? [])]);
  const conditions = remediesFor([
    ...(judgement.codes ?? []),
    noContact && NO_CONTACT[noContact].code,
    ...reasonsOfHosts.map(({ code }) => code),
  ]);
  const shortForms = groupBy(
    (input.shortForms ?? []).filter(({ short }) => short !== undefined),
    ({ text }) => text,
    ([{ text, short }]) => ({ text, short }),
  );
  return {
    version: input.version,
    light,
    reasons: noContact ? [describeNoContact(noContact), ...reasons] : reasons,
    ...(conditions.length > 0 && { conditions }),
    voters: {
      declared: declared.length,
      effective: effective.length,
      ...(alive === undefined ? {} : { alive }),
      quorum,
      margin: (noContact ? 0 : (alive ?? effective.length)) - quorum,
      ...(noContact && { noContact }),
    },
    leader,
    groups: groups.sort(
      (a, b) => ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind) || compare(a.detail, b.detail),
    ),
    providers: groupBy(
      nodes,
      ({ provider }) => provider,
      ([{ provider }], members) => ({
        provider,
        hosts: members.length,
        well: members.filter(({ kind }) => WELL.includes(kind)).length,
      }),
    ).sort((a, b) => compare(a.provider, b.provider)),
    notes: groupBy(
      noted,
      ({ note }) => note,
      ([{ note }], members) => ({
        note,
        hosts: names(members),
      }),
    ).sort((a, b) => compare(a.note, b.note)),
    notices,
    ...(shortForms.length > 0 && { shortForms }),
    ...(input.next && { next: input.next }),
    ...(input.forOperator?.length ? { forOperator: input.forOperator } : {}),
    ...(input.failedChecks?.length ? { failedChecks: input.failedChecks } : {}),
    debts: groupBy(
      pending,
      ({ since, why }) => `${since} ${why}`,
      ([{ since, why }], members) => ({
        hosts: names(members),
        since,
        why,
      }),
    ).sort((a, b) => compare(a.since, b.since) || compare(a.why, b.why)),
    paid: groupBy(
      settled,
      ({ since }) => since,
      ([{ since }], members) => ({
        since,
        hosts: names(members),
      }),
    ).sort((a, b) => compare(a.since, b.since)),
    ...(input.badCommit ? { badCommit: input.badCommit } : {}),
    ...(input.overrideLimit?.length ? { overrideLimit: input.overrideLimit } : {}),
    retry: limitFor(
      names(
        outcomes.filter(
          ({ host, kind }) => RETRY.includes(kind) && !input.selfManaged?.includes(host),
        ),
      ),
      names(outcomes),
    ),
  };
}

type Votes = Pick<Recap["voters"], "declared" | "alive" | "quorum" | "noContact"> & {
  readonly effective?: number;
};

/**
 * Returns a text such as `3 of 3 are alive, and 1 may fail`. If nobody knows who is alive, it counts those that can
 * vote.
 */
export function describeVoters({ voters }: { readonly voters: Votes }): string {
  if (voters.noContact) return NOBODY_ASKED;
  const { declared, effective = declared, alive, quorum } = voters;
  const votes = alive ?? effective;
  const state = alive === undefined ? "can vote" : `${alive === 1 ? "is" : "are"} alive`;
  const unable = alive !== undefined && effective < declared;
  const count = `${votes} of ${declared} ${state}${unable ? ` (${declared - effective} cannot vote)` : ""}`;
  if (votes < quorum) return `${count}, but the quorum needs ${quorum}`;
  return `${count}, and ${votes === quorum ? "none" : votes - quorum} may fail`;
}

/** Returns whether `fleet preview` fails. A preview that has asked no host knows of none that is missing. */
export function failsPreview({ light, groups }: Pick<Recap, "light" | "groups">): boolean {
  return light === "red" && !groups.some(({ code }) => code === PROBE_OFF.code);
}

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

/** A command with which the recap ends, and the sentence before it. */
export interface NextStep {
  readonly text: string;
  readonly command: string;
}
