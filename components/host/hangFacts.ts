import * as z from "zod";

export const hangFact = z.null().optional();
