import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { describeUnless } from "../skip";
import { failoverTrialTests } from "./failoverTrials";

describeUnless(whyNoLab(machineFacts()))("failover under more faults", () => {
  failoverTrialTests(1);
});
