import { summarizeFindings } from "../../../../components/fleet/common/findings";
import { type Finding } from "../../../../hosts/finding";

const finding = (path: string, message: string, changes: Partial<Finding> = {}): Finding => ({
  severity: "warning",
  code: "dead-note",
  path,
  file: "f.yaml",
  line: 7,
  column: 3,
  message,
  hint: null,
  ...changes,
});

describe("summarizeFindings", () => {
  it("groups a finding of many hosts, with their names", () => {
    const names = Array.from({ length: 14 }, (_, index) => `h${index}`);
    const findings = names.map((name) => finding(`hosts.${name}`, "is odd", { hint: "mend it" }));
    expect(summarizeFindings([...findings, finding("hosts.x", "is even")], "f.yaml")).toEqual([
      `f.yaml: ${names.slice(0, 12).join(", ")} and 2 more: is odd (mend it)`,
      "f.yaml:7:3 hosts.x: is even",
    ]);
  });

  it("refers to fleet check when a finding differs for every host", () => {
    const findings = [1, 2, 3, 4, 5].map((index) => finding(`hosts.h${index}`, `is ${index}`));
    expect(summarizeFindings(findings, "f.yaml")).toEqual([
      "f.yaml:7:3 hosts.h1: is 1",
      "f.yaml:7:3 hosts.h2: is 2",
      "f.yaml:7:3 hosts.h3: is 3",
      "f.yaml: 2 more like these (dead-note): npx fleet check f.yaml",
    ]);
  });

  it("names the further clones of one disk in one line", () => {
    const findings = [1, 2, 3, 4, 5].map((index) =>
      finding(`hosts.h${index}`, `is ${index}`, { code: "duplicate-host-key" }),
    );
    expect(summarizeFindings(findings, "f.yaml").slice(3)).toEqual([
      "f.yaml: h4, h5: 2 more like these (duplicate-host-key): npx fleet check f.yaml",
    ]);
  });

  it("keeps findings of the fleet separate", () => {
    const findings = ["p2p_voters[0]", "p2p_voters[1]"].map((path) => finding(path, "is no host"));
    expect(summarizeFindings(findings, "f.yaml")).toHaveLength(2);
  });
});
