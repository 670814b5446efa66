import { readRules } from "../../../../components/features/tailnet/access/rules";
import { narrowRule } from "../../../../components/features/tailnet/wideRules";

const PEOPLE = ["autogroup:member"];
const src = [...PEOPLE, "tag:ci", "autogroup:shared"];
const dst = [...PEOPLE, "tag:ci", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"];
const app = { "example.com/cap/files": [{}] };

function narrowed(sections: object): object[] {
  const text = JSON.stringify({ tagOwners: { "tag:ci": [] }, ...sections });
  const place = readRules(text, "policy")[0]?.place ?? "";
  return narrowRule(text, "policy", place, { fleetTags: [], peers: [], sshPorts: [] });
}

describe("a narrowed rule", () => {
  it("keeps the exit nodes in an entry without app", () => {
    expect(narrowed({ grants: [{ src: ["*"], dst: ["*"], ip: ["*"], app }] })).toEqual([
      { src, dst, ip: ["*"], app },
      { src, dst: ["autogroup:internet"], ip: ["*"] },
    ]);
  });

  it("gives autogroup:self only to people", () => {
    const action = "accept";
    expect(
      narrowed({ acls: [{ action, src: ["*"], dst: ["autogroup:self:*", "tag:ci:22"] }] }),
    ).toEqual([
      { action, src, dst: ["tag:ci:22"] },
      { action, src: PEOPLE, dst: ["autogroup:self:*"] },
    ]);
  });
});
