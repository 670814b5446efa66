/** The settings with which a new fleet trains RingRift, as they are written into its stack's file. */

import { Document, isMap, isScalar, visit } from "yaml";
import { RINGRIFT_COPIES } from "../../components/ringrift/copies";
import { RINGRIFT_SERVICES } from "../../components/ringrift/loop";
import { LOOP_GUARDS } from "../../components/ringrift/loopGuards";

/** The leader counts a claim's age from the job's creation: up to 1.5 hours in the queue, and four of training. */
const CLAIM_HOURS = "RINGRIFT_QUEUE_MAX_CLAIMED_AGE_HOURS";

export const RINGRIFT_SETTINGS: Readonly<Record<string, unknown>> = {
  env: { [CLAIM_HOURS]: "6" },
  services: RINGRIFT_SERVICES,
  copies: RINGRIFT_COPIES,
};

/** By the key above which they stand. */
const COMMENTS = new Map([
  [CLAIM_HOURS, "Longer than a training. The leader takes no result of a claim that has expired."],
  ["training-loop", "Exports training files and promotes models. Delete it if it runs elsewhere."],
  ...Object.entries(LOOP_GUARDS).map(
    ([harm, variables]) => [Object.keys(variables)[0], `Or the loop would ${harm}.`] as const,
  ),
]);

/** One setting as YAML, with the comments that belong to its keys. */
export function renderSetting(name: string, value: unknown): string {
  const document = new Document({ [`p2p:${name}`]: value }, { compat: "yaml-1.1" });
  visit(document, {
    Seq: (_, list) => void (list.flow = !list.items.some(isMap)),
    Pair: (_, { key }) => {
      const comment = isScalar(key) && COMMENTS.get(String(key.value));
      if (comment) key.commentBefore = ` ${comment}`;
    },
  });
  return document.toString({ lineWidth: 0, flowCollectionPadding: false }).trim();
}
