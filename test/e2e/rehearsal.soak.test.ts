import { Lab } from "../../lab/fleet/lab";
import { onLab } from "../onLab";
import { LAST, rehearse, ROUND, STRANGERS } from "./rehearse";

const ID = "rehsoak";

onLab("the rehearsal", () => {
  afterAll(() => Lab.find(ID)?.down());

  it("goes round twice with a long training, and once more after the loss of the leader", async () => {
    const { code, stderr, states } = await rehearse(
      ID,
      "--rounds",
      "2",
      "--long-training",
      "--lose-leader",
    );
    expect(code === 0 ? "" : stderr).toBe("");
    const links = [...ROUND, ...ROUND, STRANGERS, "loss of the leader", ...ROUND.slice(0, 4), LAST];
    expect(states).toEqual(links.map((link) => [link, "ok"]));
  });
});
