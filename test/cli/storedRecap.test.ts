import { renderOutputs } from "../../cli/outputs/command";
import { type StackOutputs } from "../../cli/shared/stack/outputs";
import { type Recap } from "../../components/fleet/report/report";

it("neither cuts nor wraps the command of a hold that 0.6.0 has stored", () => {
  const [from, to] = ["/home/ubuntu/projects/ringrift", "/mnt/volume/training/ringrift"];
  const command = `mkdir -p /mnt/volume/training && mv ${from} ${to} && ln -s ${to} ${from} && chown -R ubuntu: ${to}`;
  const detail = `held: its data would stay in ${from}/ai-service, while the daemon moves to ${to}/ai-service. P2P_LEAVE_DATA=true leaves it there. To move it, run as root there: ${command}`;
  const recap: Recap = {
    version: "0.6.0",
    light: "red",
    reasons: [],
    voters: { declared: 1, effective: 1, quorum: 1, margin: 0 },
    groups: [{ kind: "held", detail, hosts: ["w1"] }],
    providers: [],
    notes: [],
    debts: [],
    paid: [],
    retry: "w1",
  };
  const lines = renderOutputs({ recap } as StackOutputs, "recap").split("\n");
  expect(lines.map((line) => line.trim())).toContain(command);
});
