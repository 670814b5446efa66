/** What a probe reports about a host's proxy. */

import * as z from "zod";
import { alteration } from "./service";
import { list, text } from "../../untrusted";

/** null or absent: the host has no proxy. */
export const proxyFact = z
  .object({
    /** Without its login; null: only files of an earlier proxy are left. */
    url: text(300).nullable(),
    changes: list(alteration.extend({ want: text(300), is: text(300) }), 8),
  })
  .nullish();
