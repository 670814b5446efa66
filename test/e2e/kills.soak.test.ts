import { onLab } from "../onLab";
import { killCase, seed, trialTests } from "./faultTrials";

/** Five kills hit each process of a run once, and a host. */
const KILLS = Number(process.env["CASES"] ?? 5);

onLab(`kills during a run, seed ${seed}`, () => {
  trialTests(Array.from({ length: KILLS }, (_, index) => killCase(index)));
});
