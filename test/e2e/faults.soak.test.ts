import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { describeUnless } from "../skip";
import { faultCase, FAULTS, seed, trialTests } from "./faultTrials";

describeUnless(whyNoLab(machineFacts()))(`faults during a run, seed ${seed}`, () => {
  trialTests(FAULTS.map((fault) => faultCase(fault, false)));
});
