import * as z from "zod";
import { text } from "../../shared/untrusted";

/** Describes an operator's drain (`fleet drain`). */
const drain = z.object({
  /** When the drain began, in ISO 8601. Like `operator`, it is null if the record cannot be read. */
  since: text(40).nullable(),
  operator: text(128).nullable(),
  /** Only a forwarder that is `enforcing` keeps work away; an `outdated` one knows no drains. */
  forwarder: z.enum(["enforcing", "outdated", "silent", "absent"]),
});

export const drainFact = drain.nullable().optional();

export type DrainFact = z.infer<typeof drain>;
