import { findStanding } from "../../../../components/fleet/report/standing";

const on = (...hosts: string[]) => ({
  notes: ["no firewall", "no torch"].map((note) => ({ note, hosts })),
});
const REMARKS = [{ text: "no firewall", isBackground: true }, { text: "no torch" }];

it.each([
  ["is new in the first run", undefined, []],
  ["is new once another host has it", on("a"), []],
  ["is standing on the same hosts", on("a", "b"), ["no firewall"]],
  ["is standing on fewer hosts", on("a", "b", "c"), ["no firewall"]],
])("a note that asks for no action %s", (_, last, standing) => {
  expect(findStanding(on("a", "b"), REMARKS, last)).toEqual(standing);
});
