import { onLab } from "../onLab";
import { faultCase, FAULTS, seed, trialTests } from "./faultTrials";

onLab(`faults during a run, seed ${seed}`, () => {
  trialTests(FAULTS.map((fault) => faultCase(fault, false)));
});
