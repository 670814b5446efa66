import { onLab } from "../onLab";
import { teamTailnetTests } from "./teamTailnetWalk";

jest.setTimeout(900_000);

onLab("a fleet on its team's own tailnet", () => {
  teamTailnetTests({ leader: "managed", isShort: true });
});
