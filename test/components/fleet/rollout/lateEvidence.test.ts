import { LateFailureDetector } from "../../../../components/fleet/run/lateFailure";
import { type Facts } from "../../../../components/host/facts";
import { daemon } from "../leader/daemons";

const seesMac = (node: string, isUp: boolean, leader = "mac") =>
  ({
    ...daemon(node, { leader }),
    paths: { watched: { mac: { up: isUp ? ["direct"] : [], daemon: "up" } } },
  }) as unknown as Facts;

it.each([
  ["voter", { kind: "leads", host: "new" }],
  ["worker", undefined],
])("judges a host that leads while only a %s sees the leading Mac", (witness, finding) => {
  const others = ["voter", "worker"].map(
    (name) => [name, seesMac(name, name === witness)] as const,
  );
  const before = new Map([...others, ["new", seesMac("new", false)]]);
  const detector = new LateFailureDetector("mac", before, 0, ["voter"]);
  detector.switched.set("new", 0);
  detector.observe(new Map([...others, ["new", seesMac("new", false, "new")]]), 100);
  expect(detector.lateFailure).toEqual(finding);
});
