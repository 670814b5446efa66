import * as z from "zod";

export const drainFact = z.null().optional();
