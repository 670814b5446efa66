/** Defines what a stack remembers of the last `up`'s inventory and settings, so that a plan can name the edits since. */

import * as z from "zod";
import { byName, type Stored, texts } from "./fields";

export const lastInputs = z.object({
  /** Each secret is replaced by a placeholder. */
  inventory: byName(z.unknown()),
  /** Secrets, the values of encrypted settings and the commit are left out. */
  settings: byName(z.unknown()),
  /** Has the code and the key of each warning about the inventory. */
  warnings: texts,
  /** Has the first digits of the digests of each host's rendered files and firewall rules, by which a plan recognizes them there. */
  files: byName(texts).optional(),
});
export type LastInputs = Stored<typeof lastInputs>;

/** Stands for the value of an encrypted setting. */
export const ENCRYPTED = "(encrypted)";
