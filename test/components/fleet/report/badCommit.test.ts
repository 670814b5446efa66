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
  it("is named with that host", () => {
    const badCommit = findBadCommit([trial("w1", "rolled-back", "health"), trial("w2")]);
    expect(badCommit).toEqual({ commit: NEW, hosts: ["w1"] });
  });

  it.each<[string, CommitAttempt[]]>([
    ["the host has not rejected it", [trial("w1", "rolled-back")]],
    ["the commit before fails too", [trial("w1", "failed", "health")]],
    ["only settings are new", [trial("w1", "rolled-back", "health", NEW)]],
  ])("is not blamed if %s", (_, trials) => {
    expect(findBadCommit(trials)).toBeUndefined();
  });
});
