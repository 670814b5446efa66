import { teamTailnetTests } from "./teamTailnetWalk";
import { onLab } from "../onLab";

jest.setTimeout(900_000);

onLab("a fleet on its team's own tailnet", () => {
  teamTailnetTests({ leader: "managed", isShort: true });
});
