import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { describeUnless } from "../skip";
import { faultCase, FAULTS, seed, trialTests } from "./faultTrials";
import { NEEDS_SOAK } from "./soak";

describeUnless(NEEDS_SOAK || whyNoLab(machineFacts()))(`faults before a run, seed ${seed}`, () => {
  trialTests(FAULTS.map((fault) => faultCase(fault, true)));
});
