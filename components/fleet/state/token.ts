/** Defines what a stack remembers about its cluster token. It has only keyed digests. */

import * as z from "zod";
import { byName, type Stored, text, textOrNull } from "./fields";

export const tokenState = z.object({
  digest: textOrNull.describe("The token that runs give to the daemons, if any."),
  old: byName(text).describe("The token of each host that still requires an earlier one."),
});
export type TokenState = Stored<typeof tokenState>;
