/** Screens shorten long lists of hosts and merge similar rows, but never silently, and not on a small fleet. */

import { type DestroyPlan } from "../../cli/destroy/plan";
import { goingLines, obstacleLines } from "../../cli/destroy/text";
import { renderReport, withoutRun } from "../../cli/repair/report";
import { type HostResult, renderResults } from "../../cli/shared/restarts/results";
import { type PlanEntry } from "../../components/fleet/common/planTypes";
import { changeLines } from "../../components/fleet/plan/text";
import { type FleetSettings } from "../../components/fleet/settings/fleetSettings";
import { hostList } from "../../components/shared/hostList";

const namesOf = (length: number) => Array.from({ length }, (_, index) => `w${100 + index}`);
const flat = (text: string) => text.replace(/\s+/g, " ");
const namesIn = (text: string) => [...new Set(text.match(/\bw\d+/g))];
const refusal = (host: string) => `port 2${host.slice(1)} is closed`;

it("keeps the given hosts in a shortened list, however many they are", () => {
  expect(hostList(namesOf(9), 2, ["w108"])).toBe("w108, w100 and 7 more");
  expect(hostList(namesOf(9), 1, ["w107", "w108", "x"])).toBe("w107, w108 and 7 more");
  expect(hostList(namesOf(3), 2, ["w102"])).toBe("w100, w101, w102");
});

describe("the table of a restart", () => {
  const table = (count: number, outcome: HostResult["outcome"]) =>
    renderResults(namesOf(count).map((host) => ({ host, outcome, detail: refusal(host) })));

  it("has every host and reason for up to 50 hosts", () => {
    expect(table(50, "unreachable").match(/^w\d+ +unreachable +port/gm)).toHaveLength(50);
    expect(table(50, "unreachable")).not.toContain("Not every");
  });

  it("merges reasons that differ only in numbers beyond that", () => {
    expect(flat(table(450, "unreachable"))).toMatch(
      /port 2100 is closed; similar .*444 more.* Not every host is named \(--json lists all/,
    );
    expect(namesIn(table(450, "unreachable"))).toEqual(namesOf(6));
  });

  it("does not say that hosts are left out of a row with nine voters", () => {
    const results = namesOf(60).map((host, index): HostResult => {
      return { host, outcome: index < 9 ? "held" : "failed", detail: "no quorum" };
    });
    expect(namesIn(renderResults(results, namesOf(9)))).toEqual(namesOf(60));
    expect(renderResults(results, namesOf(9))).not.toContain("Not every");
  });

  it("keeps every failure's own error", () => {
    expect(table(60, "failed").match(/port \d+/g)).toHaveLength(60);
  });
});

describe("a plan", () => {
  const shown = (count: number, entries: PlanEntry[], details = false) =>
    changeLines({ hosts: namesOf(count), leaving: [], entries, coveredNotes: [] }, 100, details);
  const ofEach = (count: number, section: PlanEntry["section"]) =>
    namesOf(count).map((host) => ({
      section,
      hosts: [host],
      name: "ssh_port",
      text: `22 → 2${host.slice(1)}`,
      isEdit: true as const,
    }));

  it("merges similar edits only on a large fleet, and without --details", () => {
    expect(shown(50, ofEach(40, "inventory"))).toHaveLength(41);
    expect(shown(450, ofEach(40, "inventory"), true)).toHaveLength(41);
    expect(shown(450, ofEach(40, "inventory"))).toEqual([
      "Changed keys of the inventory:",
      "  w100, w101, w102, w103, w104, w105 and 34 more:",
      "    ssh_port: 22 → 2100 (on w100; --details shows the others)",
      "Not every host is named (--details shows all).",
    ]);
  });

  it("never merges changes of access", () => {
    expect(shown(450, ofEach(40, "outside"))).toHaveLength(41);
  });

  it("names up to 50 hosts for what cannot be undone", () => {
    const lines = (count: number) =>
      shown(450, [{ section: "irreversible", hosts: namesOf(count), text: "removed" }]).join("\n");
    expect(namesIn(lines(50))).toEqual(namesOf(50));
    expect(lines(51)).toMatch(/and 45 more: removed\nNot every host is named/);
  });
});

describe("destroy and repair", () => {
  const obstacles = (count: number) =>
    obstacleLines({
      failures: [],
      obstacles: namesOf(count).map((host) => ({
        kind: "unreachable",
        hosts: [host],
        why: refusal(host),
      })),
    } as Partial<DestroyPlan> as DestroyPlan).join("\n");
  const pass = (count: number) =>
    renderReport({
      ...withoutRun("done", "red"),
      left: namesOf(count).map((host) => ({ hosts: [host], state: "held", detail: refusal(host) })),
    });

  it.each([obstacles, pass])("give each of 45 hosts its own reason (%#)", (render) => {
    expect(render(45).match(/port \d+/g)).toHaveLength(45);
    expect(render(45)).not.toContain("--json");
  });

  it("name every job that a destroy of 45 hosts ends, and every host that it uninstalls", () => {
    const jobs = namesOf(45).map((host, index) => ({ hosts: [host], why: `job ${index} ends` }));
    const losses = [...jobs, { hosts: namesOf(45), why: "uninstall" }];
    const plan: Partial<DestroyPlan> = { macs: [], losses, resources: {}, dnsNames: [] };
    const lines = goingLines(plan as DestroyPlan, {} as FleetSettings);
    expect(lines).toContain("  w144: job 44 ends");
    expect(lines).toContain(`  ${namesOf(45).join(", ")}: uninstall`);
  });

  it.each([obstacles, pass])("merge those of 200 hosts (%#)", (render) => {
    expect(render(200).match(/port .*/g)).toEqual(["port 2100 is closed; similar on the others"]);
    expect(render(200)).toMatch(/and (188|192) more[^]*--json lists all/);
  });
});
