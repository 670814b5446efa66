import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Forge } from "../../cli/ci/forge";
import { gitHubOf } from "../../cli/ci/github";
import { judgeDeployment, nextStep } from "../../cli/ci/guard";
import { GitHubServer, type Review } from "./githubServer";
import { fleet } from "./inProcess";

const HEAD = "a1b2c3d4".repeat(5);
const APPROVAL: Review = {
  state: "approved",
  user: { login: "grace", type: "User" },
  environments: [{ name: "Fleet" }],
};
const BAD_GATEWAY = { status: 502, body: { message: "Server Error" } };
const MANUAL = { GITHUB_EVENT_NAME: "workflow_dispatch" };

const folder = mkdtempSync(join(tmpdir(), "guard-"));
let github: GitHubServer;
let api: string;
beforeEach(async () => {
  github = new GitHubServer();
  api = await github.listen();
  github.heads.set("main", HEAD);
});
afterEach(() => github.close());
afterAll(() => rmSync(folder, { recursive: true }));

function forge(env: NodeJS.ProcessEnv = {}, type = "User"): Forge {
  writeFileSync(join(folder, "event"), JSON.stringify({ sender: { login: "ada", type } }));
  const found = gitHubOf({
    GITHUB_API_URL: api,
    GITHUB_EVENT_NAME: "push",
    GITHUB_EVENT_PATH: join(folder, "event"),
    GITHUB_REF: "refs/heads/main",
    GITHUB_REPOSITORY: "team/fleet",
    GITHUB_RUN_ID: "7",
    GITHUB_SHA: HEAD,
    GITHUB_TOKEN: "token-of-the-test",
    ...env,
  });
  if (!found) throw new Error("not taken for GitHub");
  return found;
}

/** The reason of a refusal, or "allowed". */
async function judge({ deployment }: Forge, commit = ""): Promise<string> {
  const { allowed, reason } = await judgeDeployment(deployment, { environment: "fleet", commit });
  return allowed ? "allowed" : reason;
}

describe("fleet ci guard", () => {
  it.each<[string, Review[]]>([
    ["no review", []],
    ["a rejection", [{ ...APPROVAL, state: "rejected" }]],
    ["an app's approval", [{ ...APPROVAL, user: { login: "gate[bot]", type: "Bot" } }]],
    [
      "another environment's approval",
      [{ ...APPROVAL, environments: [{ name: "fleet-preview" }] }],
    ],
  ])("refuses a push with %s", async (_, reviews) => {
    github.reviews.set("7", reviews);
    expect(await judge(forge())).toMatch(/^nobody has confirmed this run; start the workflow/);
    github.reviews.set("7", [...reviews, APPROVAL]);
    expect(await judge(forge())).toBe("allowed");
  });

  it("takes a start by a person for a confirmation, but not one by an app", async () => {
    expect(await judge(forge(MANUAL))).toBe("allowed");
    expect(await judge(forge(MANUAL, "Bot"))).toMatch(/^nobody has confirmed/);
  });

  it("refuses another commit than the person named, and a tag", async () => {
    expect(await judge(forge(MANUAL), " A1B2C3D ")).toBe("allowed");
    expect(await judge(forge(MANUAL), "0123456")).toContain("not for 0123456");
    expect(await judge(forge(MANUAL), "a1")).toContain("at least 7 hexadecimal digits");
    expect(await judge(forge({ ...MANUAL, GITHUB_REF: "refs/tags/main" }))).toContain("branch");
  });

  it("retries a failed read, and refuses if the head stays unknown", async () => {
    github.faults.push(BAD_GATEWAY);
    expect(await judge(forge(MANUAL))).toBe("allowed");
    github.faults.push(BAD_GATEWAY, BAD_GATEWAY, BAD_GATEWAY);
    expect(await judge(forge(MANUAL))).toMatch(/cannot be checked: .*502 Server Error$/);
    github.faults.push({ status: 200, body: [] });
    expect(await judge(forge(MANUAL))).toContain("the answer has an unknown form");
  });

  it("is wrong usage outside of CI", async () => {
    expect((await fleet(["ci", "guard"])).code).toBe(2);
  });
});

describe("the step after the preview of a push", () => {
  it.each([
    [undefined],
    [[]],
    [[{ type: "wait_timer" }, { type: "branch_policy" }]],
    [[{ type: "required_reviewers", reviewers: [] }]],
  ])("is a start by hand with the rules %j", async (rules) => {
    if (rules) github.environments.set("fleet", rules);
    const { hasReviewers, text } = await nextStep(forge().deployment, "fleet");
    expect(hasReviewers).toBe(false);
    expect(text).toContain("the environment fleet has no required reviewer");
  });

  it("is a start by hand if the rules cannot be read", async () => {
    github.environments.set("fleet", [{ type: "required_reviewers", reviewers: [{}] }]);
    github.permissions = { contents: "read" };
    const { hasReviewers, text } = await nextStep(forge().deployment, "fleet");
    expect(hasReviewers).toBe(false);
    expect(text).toContain("403 Resource not accessible by integration; the job needs permissions");
  });
});

describe("a write to GitHub", () => {
  const limit = { status: 403, body: { message: "You have exceeded a secondary rate limit." } };

  it("is not repeated after a server error", async () => {
    github.faults.push(BAD_GATEWAY);
    await expect(forge().createIssue("Drift", "")).rejects.toThrow("502 Server Error");
    expect(github.writes).toEqual([]);
  });

  it("waits at a rate limit, which is no missing permission", async () => {
    github.faults.push({ ...limit, headers: { "retry-after": "0" } });
    await forge().createIssue("Drift", "");
    expect(github.writes).toEqual(["POST issues"]);
    github.faults.push({ ...limit, headers: { "retry-after": "3600" } });
    await expect(forge().createIssue("Drift", "")).rejects.toThrow(/secondary rate limit\.$/);
  });
});
