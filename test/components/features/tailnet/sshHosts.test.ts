import { hostsDialledOverTailnet } from "../../../../components/features/tailnet/sshHosts";
import { planOf } from "../identity/fleet";

it("remembers whose SSH goes through the tailnet, also during maintenance", () => {
  const plan = planOf({ h1: { ssh_host: "100.64.0.1" }, w1: { status: "maintenance" } });
  expect(hostsDialledOverTailnet(plan, ["w1", "w2"])).toEqual(["h1", "w1"]);
});
