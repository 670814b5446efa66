import { onLab } from "../onLab";
import { teamTailnetTests } from "./teamTailnetWalk";

jest.setTimeout(900_000);

for (const leader of ["managed", "self-managed"] as const)
  onLab(`a fleet on its team's own tailnet, with a ${leader} leader`, () => {
    teamTailnetTests({ leader });
  });
