import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { describeUnless } from "../skip";
import { teamTailnetTests } from "./teamTailnetWalk";

jest.setTimeout(900_000);

for (const leader of ["managed", "self-managed"] as const)
  describeUnless(whyNoLab(machineFacts()))(
    `a fleet on its team's own tailnet, with a ${leader} leader`,
    () => {
      teamTailnetTests({ leader });
    },
  );
