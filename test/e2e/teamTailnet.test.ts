import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { describeUnless } from "../skip";
import { teamTailnetTests } from "./teamTailnetWalk";

jest.setTimeout(900_000);

describeUnless(whyNoLab(machineFacts()))("a fleet on its team's own tailnet", () => {
  teamTailnetTests({ leader: "managed", isShort: true });
});
