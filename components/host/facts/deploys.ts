/** Describes the fleet's deploys and rollbacks, as each host records them (payload/agent/release/deploys.py). */

import * as z from "zod";
import { count, list, text } from "../../shared/untrusted";

/** Names a release of the whole fleet. Each host has a digest of its own for it. */
export interface WantedRelease {
  /** The ID of the deploy that has brought it. It is empty if no deploy has, or none is known. */
  readonly id: string;
  /** This is null without `p2p:source`. */
  readonly commit: string | null;
}

export interface Deploy {
  /** The start of its first run, in ISO 8601. It is later than every earlier ID, whatever the clocks say. */
  readonly id: string;
  readonly action: "up" | "rollback";
  readonly operator: string | null;
  readonly from: WantedRelease;
  readonly to: WantedRelease;
  /** Counts the commits that have followed without changing the daemon's code. `to` has the last of them. */
  readonly revision: number;
  /** A digest of the releases that all hosts were to get, or null if that is not known. */
  readonly digest: string | null;
  /** This rollback takes back what only workers have got, up to the deploy `from.id`. The voters keep their release. */
  readonly ofWorkers?: true;
  /** The limit of its first run has left voters out. */
  readonly isTrial?: true;
  /** `fleet deploy` has pinned its commit, so other checkouts have that pin only once it is pushed. */
  readonly isOfCommand?: true;
  /** Only workers had it at first, and a run that began at this time has brought it further. */
  readonly resumedAt?: string;
}

/** Returns when the operator has last asked for the deploy. What was deployed or printed before that is older. */
export const askedAt = ({ id, resumedAt }: Deploy): string => resumedAt ?? id;

/** Returns whether the record leads to an earlier release. A rollback does, and so does a run that only undoes a trial. */
export const goesBack = ({ id, to }: Deploy): boolean => to.id !== id;

/** A commit from a host's record may end up in the stack's file, or in a command that the operator pastes. */
export const isCommitId = (commit: string | null | undefined): commit is string =>
  /^[0-9a-f]{40}$/.test(commit ?? "");

export const deployId = z.iso.datetime({ precision: 3 });

export const isDeployId = (id: string | undefined): id is string => deployId.safeParse(id).success;

/** Returns what a printed command needs in order to refuse after a deploy that is later than this one. */
export const forFlag = (id: string | undefined): string => (isDeployId(id) ? ` --for ${id}` : "");

const wanted = z.object({ id: text(40), commit: text(64).nullable() });

const deploy: z.ZodType<Deploy> = z.object({
  id: deployId,
  action: z.enum(["up", "rollback"]),
  operator: text(128).nullable(),
  from: wanted,
  to: wanted,
  revision: count,
  digest: text(64).nullable(),
  ofWorkers: z.literal(true).optional(),
  isTrial: z.literal(true).optional(),
  isOfCommand: z.literal(true).optional(),
  resumedAt: deployId.optional(),
});

/** A host keeps this many deploys and rollbacks. */
export const KEPT_DEPLOYS = 10;

/** The oldest comes first. A damaged record does not hide the host's other facts. */
export const deploysFact = list(deploy, KEPT_DEPLOYS).catch([]).optional();

/** Describes the release that a host is trying now, as during a soak. A saved plan under the plugin has no `deploy`. */
export const switchingFact = z
  .object({
    digest: text(64),
    commit: text(64).nullable(),
    otherPackages: z.boolean(),
    deploy: deploy.nullable(),
  })
  .nullish()
  .catch(null);

/** Says which deploy has brought a release. Older versions have not recorded that. */
export const deployIdFact = text(40).nullish();
