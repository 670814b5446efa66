import { machineFacts, whyNoLab } from "../lab/fleet/machineCheck";
import { describeUnless } from "./skip";

/** Works like `describe`, but skips its tests, with the reason, on a machine that cannot run a lab. */
export const onLab = describeUnless(whyNoLab(machineFacts()));
