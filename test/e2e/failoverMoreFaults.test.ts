import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { describeUnless } from "../skip";
import { failoverTrialTests } from "./failoverTrials";
import { NEEDS_SOAK } from "./soak";

describeUnless(NEEDS_SOAK || whyNoLab(machineFacts()))("failover under more faults", () => {
  failoverTrialTests(1);
});
