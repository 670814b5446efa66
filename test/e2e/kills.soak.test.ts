import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { describeUnless } from "../skip";
import { killCase, seed, trialTests } from "./faultTrials";

const KILLS = Number(process.env["CASES"] ?? 20);

describeUnless(whyNoLab(machineFacts()))(`kills during a run, seed ${seed}`, () => {
  trialTests(Array.from({ length: KILLS }, (_, index) => killCase(index)));
});
