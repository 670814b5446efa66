/** `p2p:shard` spreads one fleet over several stacks. */

import * as z from "zod";
import { feature, optional, orAbsent, patterns, text } from "../kinds";

const stack = text(/^[\w.-]{1,100}$/, "the name of a stack of this project");
const table = z.record(
  stack,
  z.preprocess((value) => value ?? "", patterns),
  "a mapping of stacks to host patterns",
);

export const shard = feature({
  stacks: z.preprocess(orAbsent, table.default({})).meta({
    description:
      "Only in the stack with the voters: `<stack>: <host patterns>`. Stacks without patterns share the other hosts.",
    unset: "none",
  }),
  voters: optional(stack).meta({
    description: "Only in the other stacks: name of the stack with the voters.",
    unset: "this stack",
  }),
}).transform((settings, context) => {
  if (settings === null) return null;
  const hasStacks = Object.keys(settings.stacks).length > 0;
  if (hasStacks !== (settings.voters !== null) || context.issues.length > 0) return settings;
  context.addIssue({
    code: "custom",
    message: "either stacks (in the stack with the voters) or voters (in the others)",
  });
  return z.NEVER;
});

export const shardSettings = {
  shard: shard.meta({
    description:
      "Splits the fleet over several stacks: [docs/reference/scale.md](docs/reference/scale.md).",
    unset: "one stack",
  }),
};
