import { findBadCommit, type Trial } from "../../../../components/fleet/report/badCommit";
import { adviceOf } from "../../../../components/fleet/report/advice";

const NEW = "1a2b3c4d5e";

function trial(name: string, outcome?: string, step = "", goodCommit = "old"): Trial {
  const verdict = outcome && { outcome, steps: [{ name: step, status: "failed" }] };
  return { name, wanted: NEW, release: { good: "r", goodCommit }, verdict } as unknown as Trial;
}

describe("a commit that fails on the canary", () => {
  it.each(["service health", "soak", "service loop"])("is to be fixed after %s", (step) => {
    const badCommit = findBadCommit([trial("w1", "rolled-back", step), trial("w2")]);
    expect(adviceOf({ retry: "w1,w2", badCommit })).toEqual({
      text: "Commit 1a2b3c4 failed on w1. Fix or revert it, set p2p:source to that commit, and run:",
      command: "pulumi up",
    });
  });

  it.each<[string, Trial[]]>([
    ["it could not be checked out", [trial("w1", "rolled-back", "checkout")]],
    ["the commit before fails too", [trial("w1", "failed", "service health")]],
    ["only settings are new", [trial("w1", "rolled-back", "service health", NEW)]],
    ["another host runs it", [trial("w1", "ok"), trial("w2", "rolled-back", "service health")]],
  ])("is not blamed if %s", (_, trials) => {
    expect(findBadCommit(trials)).toBeUndefined();
  });
});
