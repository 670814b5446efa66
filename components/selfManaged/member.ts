/** A self-managed node in a run: whether it runs its present folder, and what the recap says about it. Pure. */

import { SIGHTING_TEXT, type Sighting } from "./sighting";
import { type FolderOutput, type Member } from "../fleet/member";

export interface MemberInput {
  readonly name: string;
  readonly digest: string;
  readonly sighting: Sighting;
  readonly isForwarded: boolean;
  /** Its folder in the last run. */
  readonly last: FolderOutput | undefined;
  /** True if its daemon has been seen in an earlier run. */
  readonly wasSeen: boolean;
  readonly now: string;
  /** True in a preview; the stack has a new folder only after `up`. @default false */
  readonly isPreview?: boolean;
}

export function judgeMember(input: MemberInput): Member {
  const { name, digest, sighting, isForwarded, last, wasSeen, now } = input;
  const isNew = last?.digest !== digest;
  const folder = last && !isNew ? last : { digest, since: now };
  // The last run managed it, which voids its folder; peers go on reporting that one until their next ping.
  const wasManaged = wasSeen && last === undefined;
  const isOutdated = sighting.folder === null || wasManaged ? isNew : sighting.folder !== digest;
  const isCurrent =
    !isOutdated && (isForwarded ? sighting.folder !== null : sighting.state === "up");
  const install = `${isNew && input.isPreview ? "after up, " : ""}run fleet outputs --host ${name} --format node, and its install.sh there`;
  if (sighting.state !== "up" && !wasSeen && !sighting.folder) {
    const outcome = {
      kind: "awaited",
      detail: "self-managed; not heard from yet",
      notes: [],
    } as const;
    return { folder, isCurrent, outcome, advice: `${name} waits for its installation: ${install}` };
  }
  const unverified = `without p2p:paths, no node can tell whether its folder of ${folder.since.slice(0, 10)} is installed`;
  return {
    folder,
    isCurrent,
    outcome: {
      kind: sighting.state === "up" ? "member" : "unreachable",
      detail: SIGHTING_TEXT[sighting.state],
      notes: isForwarded || isOutdated ? [] : [unverified],
    },
    advice: isOutdated ? `the folder of ${name} is out of date: ${install}` : undefined,
  };
}
