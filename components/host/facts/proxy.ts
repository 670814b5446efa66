/** Describes what a probe reports about a host's proxy. */

import * as z from "zod";
import { list, text } from "../../shared/untrusted";
import { alteration } from "./service";

/** This is null or absent if the host has no proxy. */
export const proxyFact = z
  .object({
    /** The proxy's address without its login, or null if only files of an earlier proxy are left. */
    url: text(300).nullable(),
    changes: list(alteration.extend({ want: text(300), is: text(300) }), 8),
  })
  .nullish();
