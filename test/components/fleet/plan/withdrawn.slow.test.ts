/** A plan warns of a commit that brings back one which was rolled back. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Repository } from "../../../cli/deploy/repository";
import { withoutWaiting } from "../../../simulation/stack";
import { ReleasingFleet } from "../../../simulation/walk/releases/fleet";
import { recapOf, screensOf } from "./screens";

withoutWaiting();

const folder = mkdtempSync(join(tmpdir(), "plan-withdrawn-"));
afterAll(() => rmSync(folder, { recursive: true }));

class Fleet extends ReleasingFleet {
  url = join(folder, "r");

  override settingTexts(): [string, string][] {
    const source = JSON.stringify({ repository: this.url, commit: this.pinned });
    return super.settingTexts().map(([key, text]) => [key, key === "p2p:source" ? source : text]);
  }
}

it("warns until a commit on top of the withdrawn one is deployed", async () => {
  const fleet = new Fleet(["w1"]);
  const repository = new Repository(fleet.url);
  const planned = async () => screensOf(await recapOf(fleet, "preview")).terminal;
  for (const subject of ["Good", "Bad"]) {
    fleet.pinned = repository.commit(subject);
    await fleet.up();
  }
  const bad = fleet.pinned.slice(0, 7);
  await fleet.rollBack();

  fleet.pinned = repository.commit("Unrelated");
  const screen = await planned();
  expect(screen).toContain(`contains ${bad}, which was rolled back: up would undo the rollback`);
  expect(screen).not.toContain("apply it");

  fleet.url = join(folder, "unreadable");
  expect(await planned()).toMatch(
    `cannot read whether commit ${fleet.pinned.slice(0, 7)} contains`,
  );
  fleet.url = repository.folder;

  await fleet.up();
  fleet.pinned = repository.commit("Later");
  expect(await planned()).not.toContain("rolled back");
});
