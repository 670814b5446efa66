import { copyTests } from "./copies";
import { hostCommandTests, prepareTraining } from "./hostCommands";
import { keptResultTests } from "./keptResult";
import { withSharedLab } from "./sharedLab";
import { transferTests } from "./transfers";

const SERVICE = "~/ringrift/ai-service";
const GUARD = "/etc/ssh/ssh_config.d/ringrift-p2p.conf";

const oneLine = (text: string) => text.replace(/[\s│]+/g, " ");

describe("on a lab", () => {
  // h4 logs in as ubuntu; c2 can only dial out.
  const hosts = { hosts: ["h4", "c2"], voters: ["h4"], paths: false };
  withSharedLab("a leader and a container", hosts, (lab) => {
    beforeAll(() => prepareTraining(lab()));

    describe("transfers", () => transferTests(lab));
    describe("copies", () => copyTests(lab));
    describe("results", () => keptResultTests(lab));
    describe("commands on hosts", () => hostCommandTests(lab));

    it("warns of a retiring host's data, and ends its drain and all access for transfers", async () => {
      const fleet = lab();
      const drain = ["drain", "c2", "--timeout", "0", "--yes", "--json", "--stack", "lab"];
      expect((await fleet.command(...drain)).stdout).toContain("enforcing");
      fleet.edit(["hosts", "c2", "status"], "retired");
      fleet.configure("p2p:transfers", "off");
      fleet.environment = { P2P_ALLOW_QUORUM_LOSS: "true" };
      const preview = await fleet.pulumi("preview");
      const printed = oneLine(await fleet.mustUp());
      for (const output of [oneLine(preview.stdout + preview.stderr), printed])
        expect(output).toMatch(/c2 is retired, and .* only there.*only-here\.pth/);
      expect(printed).toContain("models will not reach the leader");
      const left = `ls -d ${GUARD} /opt/ringrift-p2p/paths/transfers.json ${SERVICE}/ai-service ${SERVICE}/models/old.pth 2> /dev/null; true`;
      expect(await fleet.on("c2", left)).toBe("/root/ringrift/ai-service/models/old.pth");
      expect(await fleet.on("h4", left)).toBe("/home/ubuntu/ringrift/ai-service/ai-service");
      const kept = `ls -d /opt/ringrift-p2p ${SERVICE}/models/only-here.pth 2> /dev/null; true`;
      expect(await fleet.on("c2", kept)).toBe("/root/ringrift/ai-service/models/only-here.pth");
    });
  });
});
