import { faultCase, FAULTS, seed, trialTests } from "./faultTrials";
import { onLab } from "../onLab";

onLab(`faults before a run, seed ${seed}`, () => {
  trialTests(FAULTS.map((fault) => faultCase(fault, true)));
});
