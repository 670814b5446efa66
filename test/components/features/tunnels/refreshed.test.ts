import { type FoundTunnel } from "../../../../components/features/tunnels/api";
import { tunnelsToCheck } from "../../../../components/features/tunnels/refreshed";

it.each([
  [45, 1, 45],
  [300, 1, 100],
  [500, 1, 1],
  [500, 499, 20],
])("of %i tunnels, %i of them down, reads %i tokens", (length, down, checks) => {
  const tunnels = Array.from({ length }, (_, index): FoundTunnel => ({
    id: `t${index}`,
    name: "n",
    status: index < length - down ? "healthy" : "down",
  }));
  const chosen = tunnelsToCheck(tunnels, length);
  expect([chosen.length, chosen[0]?.status]).toEqual([checks, "down"]);
});
