/** A self-managed node in a run: whether it runs its present folder, and what the recap says about it. Pure. */

import { INSTALLED_VARIABLE } from "../../fleet/common/overrides";
import { condition } from "../../fleet/conditions/catalogue";
import { type FolderOutput, type Member, type Need } from "../../fleet/conditions/member";
import { byHand } from "../../fleet/conditions/step";
import { commandLine } from "../../fleet/next/commandLine";
import { hasFleetPart } from "./heldFolder";
import { memberWarnings, SIGHTING_TEXT, type Sighting } from "./sighting";

export const MEMBER_OUTDATED = condition({
  code: "member-outdated",
  light: "yellow",
  text: "A host that you install yourself is outdated.",
  remedy: "run its installer there, or fleet install HOST for a Mac",
  step: ({ detail }) => ({
    ...byHand(`Install the folder again when a run has made a complete one: ${detail}`),
    isConsequence: true,
  }),
});

const HEARD = "self-managed, so runs do not change it; the other hosts hear from it";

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
  /** True for a Mac that a run would install if its sudo needed no password. @default false */
  readonly needsPassword?: boolean;
  /** True if `P2P_INSTALLED` names the node. @default false */
  readonly isConfirmed?: boolean;
  /** True if its folder has a forwarder, and no other host had one when it was probed. @default false */
  readonly isFirstForwarded?: boolean;
}

export function judgeMember(input: MemberInput): Member {
  const { name, digest, sighting, isForwarded, last, wasSeen, now } = input;
  const isNew = last?.digest !== digest;
  const confirmation = input.isConfirmed ? { confirmed: true as const } : {};
  const folder: FolderOutput =
    last && !isNew ? { ...last, ...confirmation } : { digest, since: now };
  // If the last run managed the node, its earlier folder no longer counts. Peers report that folder until their next ping.
  const wasManaged = wasSeen && last === undefined;
  const installed = sighting.folder === null || wasManaged ? last?.digest : sighting.folder;
  const isOutdated = installed !== digest;
  const isCurrent =
    hasFleetPart(installed, digest) &&
    (isForwarded ? sighting.folder !== null : sighting.state === "up");
  const isUnmade = isNew && input.isPreview === true;
  const install = `${isUnmade ? "after up, " : ""}${howToInstall(input)}`;
  const asking = (fact: string, need: Need): Pick<Member, "advice" | "lag"> => ({
    advice: `${fact}: ${need === "run" ? "run up again" : install}`,
    lag: { fact, need, isUnmade },
  });
  const isAhead = input.isFirstForwarded === true && folder.confirmed === true;
  if (sighting.state !== "up" && (!wasSeen || isAhead) && !sighting.folder) {
    const outcome = {
      kind: "awaited",
      detail: "self-managed; not heard from yet",
      notes: [],
    } as const;
    const asked = isAhead
      ? asking(`only hosts with a forwarder can hear from ${name}`, "run")
      : asking(`${name} waits for its installation`, "first installation");
    return { folder, isCurrent, outcome, ...asked };
  }
  // An old daemon under the same name is heard too, so being heard proves no installation.
  const isProven = isForwarded ? sighting.folder !== null : folder.confirmed;
  const doubt =
    sighting.state === "up" && !isProven
      ? asking(
          `nothing shows that ${name} runs its folder of ${folder.since.slice(0, 10)}`,
          "update",
        )
      : { advice: undefined };
  return {
    folder,
    isCurrent,
    outcome: {
      kind: sighting.state === "up" ? "member" : "unreachable",
      detail: SIGHTING_TEXT[sighting.state],
      ...(sighting.state === "up" && { summary: HEARD }),
      ...(sighting.state !== "up" && {
        fault: input.needsPassword ? "stopped" : "stopped-at-owner",
      }),
      notes: memberWarnings(sighting),
    },
    ...(isOutdated ? asking(`the folder of ${name} is out of date`, "update") : doubt),
  };
}

function howToInstall({ name, needsPassword, isForwarded }: MemberInput): string {
  const install = needsPassword
    ? `its sudo needs a password, so run ${commandLine({}, "install", name)}`
    : `run ${commandLine({}, "outputs", "--host", name, "--format", "node")}, and its install.sh there`;
  return isForwarded
    ? install
    : `${install}; then confirm that with ${INSTALLED_VARIABLE}=${name} npx fleet up`;
}
