/** Parses what `pulumi preview --json` prints. Pure. */

import * as z from "zod";
import { parseJson } from "../../../components/shared/json";

const state = z.object({ inputs: z.record(z.string(), z.unknown()).optional() }).nullish();

const step = z
  .object({ op: z.string(), urn: z.string(), oldState: state, newState: state })
  .transform(({ op, urn, oldState, newState }) => ({
    op,
    urn,
    before: oldState?.inputs,
    after: newState?.inputs,
  }));

const previewSchema = z.object({
  steps: z.array(step).default([]),
  diagnostics: z
    .array(z.object({ urn: z.string().default(""), message: z.string(), severity: z.string() }))
    .default([]),
  changeSummary: z.record(z.string(), z.number()).default({}),
});

export type Preview = z.infer<typeof previewSchema>;

/** Returns undefined if the text is no preview, as when Pulumi could not start. */
export function parsePreview(json: string): Preview | undefined {
  return previewSchema.safeParse(parseJson(json)).data;
}
