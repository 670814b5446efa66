import * as z from "zod";

export const jobsFact = z.array(z.never()).optional();
