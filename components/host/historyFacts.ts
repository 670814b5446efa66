import * as z from "zod";

export const historyFact = z.array(z.never()).optional();
