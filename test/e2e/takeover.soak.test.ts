import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { describeUnless } from "../skip";
import { takeoverTests } from "./takeoverWalk";

describeUnless(whyNoLab(machineFacts()))(
  "a fleet that is in use, and that a Linux machine leads",
  () => takeoverTests("linux"),
);
