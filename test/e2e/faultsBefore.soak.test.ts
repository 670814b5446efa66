import { onLab } from "../onLab";
import { faultCase, FAULTS, seed, trialTests } from "./faultTrials";

onLab(`faults before a run, seed ${seed}`, () => {
  trialTests(FAULTS.map((fault) => faultCase(fault, true)));
});
