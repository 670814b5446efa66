import { adviceOf } from "../../../../components/fleet/report/advice";
import { findBadCommit, type CommitAttempt } from "../../../../components/fleet/report/badCommit";

const NEW = "1a2b3c4d5e";

function trial(name: string, outcome?: string, check = "", goodCommit = "old"): CommitAttempt {
  const verdict = outcome && { outcome, failedChecks: check ? [check] : undefined };
  return {
    name,
    wanted: NEW,
    release: { good: "r", goodCommit },
    verdict,
  } as unknown as CommitAttempt;
}

describe("a commit that fails on the canary", () => {
  it("is to be fixed", () => {
    const badCommit = findBadCommit([trial("w1", "rolled-back", "health"), trial("w2")]);
    expect(adviceOf({ retry: "w1,w2", badCommit })).toEqual({
      text: "Commit 1a2b3c4 failed on w1. Fix or revert it, set p2p:source to that commit, and run:",
      command: "pulumi up",
    });
  });

  it.each<[string, CommitAttempt[]]>([
    ["the host has not rejected it", [trial("w1", "rolled-back")]],
    ["the commit before fails too", [trial("w1", "failed", "health")]],
    ["only settings are new", [trial("w1", "rolled-back", "health", NEW)]],
  ])("is not blamed if %s", (_, trials) => {
    expect(findBadCommit(trials)).toBeUndefined();
  });
});
