import * as z from "zod";
import { list, text } from "../../shared/untrusted";

/**
 * Describes what `prepare` repairs or checks without a restart, and the keys of `p2p:limits` that the host can enforce.
 */
export const upkeepFact = z
  .object({
    changes: list(
      z.object({
        what: text(300),
        want: text(300),
        is: text(300),
        /** The file or service that it is about. */
        name: text(300).optional(),
        /** Set if it is about files that the daemon starts from, or that its supervisor needs. */
        part: z.enum(["packages", "sources", "logs"]).optional(),
        /** What has happened to a file that the next start needs. */
        startFile: z.enum(["changed", "gone"]).optional(),
      }),
      32,
    ),
    enforces: list(text(32), 8),
  })
  .optional();
