/** Defines what a stack remembers about the standby that runs have chosen. */

import * as z from "zod";
import { type Stored, text, texts } from "./fields";

export const standbyState = z.object({
  host: text.optional().describe("The chosen standby. It is left out while there is none."),
  replaces: text.optional().describe("The named standby, since it has become the leader."),
  former: texts.optional().describe("Earlier chosen standbys, which clear their copies."),
});
export type StandbyState = Stored<typeof standbyState>;
