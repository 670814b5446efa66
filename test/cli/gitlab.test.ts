import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gitLabOf } from "../../cli/ci/gitlab";
import { judgeDeployment } from "../../cli/ci/guard";
import { run } from "../../lab/fleet/run";
import { GitLabServer } from "./gitlabServer";
import { root } from "./run";

const MARK = "<!-- fleet:drift:prod -->";

describe("fleet ci on GitLab", () => {
  let server: GitLabServer;
  let env: Record<string, string>;
  beforeEach(async () => {
    server = new GitLabServer();
    const project = { CI_API_V4_URL: await server.listen(), CI_PROJECT_ID: "7" };
    env = { ...project, CI_MERGE_REQUEST_IID: "5", GITLAB_TOKEN: "token-of-the-test" };
  });
  afterEach(() => server.close());

  it("updates its one note in the merge request, on any page", async () => {
    const folder = mkdtempSync(join(tmpdir(), "gitlab-"));
    const pulumi = join(folder, "pulumi");
    writeFileSync(pulumi, "#!/bin/sh\necho error: why\nexit 1\n", { mode: 0o755 });
    const preview = () =>
      run([process.execPath, join(root, "bin", "fleet.js"), "ci", "preview", "-s", "prod"], {
        env: { PATH: process.env["PATH"], FLEET_PULUMI: pulumi, ...env },
      });
    const first = await preview();
    expect(first).toMatchObject({ code: 1, stderr: "fleet: comment made in pull request 5\n" });
    for (let id = 0; id < 99; id += 1)
      server.notes.unshift({ id, body: "another", author: { id: 0 } });
    server.notes.unshift({ id: 99, body: "> <!-- fleet:preview:prod -->", author: { id: 0 } });
    expect((await preview()).stderr).toBe("fleet: comment edited in pull request 5\n");
    rmSync(folder, { recursive: true });
    expect(server.writes).toEqual([
      "POST merge_requests/5/notes",
      "PUT merge_requests/5/notes/100",
    ]);
    expect(server.notes.at(-1)?.body).toContain("error: why");
  });

  it("finds the merge request of a pushed commit, and its note", async () => {
    const push = { ...env, CI_PIPELINE_SOURCE: "push", CI_COMMIT_SHA: "a1b2" };
    const gitLab = gitLabOf({ ...push, CI_MERGE_REQUEST_IID: "" });
    expect(gitLab).toMatchObject({ pushed: "a1b2", request: undefined });
    expect(await gitLab?.requestOf("a1b2")).toBe(5);
    expect(await gitLab?.commentIn(5, MARK)).toBeUndefined();
    server.notes.push({ id: 1, body: `${MARK}\nread`, author: { id: 42 } });
    expect(await gitLab?.commentIn(5, MARK)).toBe(`${MARK}\nread`);
    expect(gitLabOf(env)?.pushed).toBeUndefined();
  });

  it("deploys only from a manual job, and only the head", async () => {
    const job = { ...env, CI_COMMIT_SHA: "a1b2", CI_COMMIT_BRANCH: "release/main" };
    const judge = (more: Record<string, string>) => {
      const gitLab = gitLabOf({ ...job, ...more });
      if (!gitLab) throw new Error("not taken for GitLab");
      return judgeDeployment(gitLab.deployment, {});
    };
    const manual = { CI_JOB_MANUAL: "true", GITLAB_USER_LOGIN: "ada" };
    expect(await judge(manual)).toEqual({
      allowed: true,
      reason: "a1b2 is the head of release/main, started by ada",
    });
    expect(await judge({})).toMatchObject({ allowed: false });
    server.head = "c3d4";
    expect((await judge(manual)).reason).toContain("a1b2 is no longer the head of release/main");
  });

  it("keeps one issue for drift", async () => {
    const gitLab = gitLabOf(env);
    if (!gitLab) throw new Error("not taken for GitLab");
    expect(await gitLab.openIssue(MARK)).toBeUndefined();
    await gitLab.createIssue("Fleet prod", `${MARK}\ndrift`);
    expect(await gitLab.openIssue(MARK)).toBe(3);
    await gitLab.updateIssue(3, "Fleet prod: red", `${MARK}\nmore`);
    await gitLab.closeIssue(3, "In order again.");
    const closed = { title: "Fleet prod: red", description: `${MARK}\nmore`, state: "closed" };
    expect(server.issues).toEqual([{ iid: 3, author: { id: 42 }, ...closed }]);
    expect(await gitLab.openIssue(MARK)).toBeUndefined();
  });

  it("names the permission that the token lacks", async () => {
    await expect(gitLabOf({ ...env, GITLAB_TOKEN: "old" })?.openIssue(MARK)).rejects.toThrow(
      "GitLab: GET issues: 404 404 Not found; GITLAB_TOKEN needs the scope api and the role Reporter or higher",
    );
    expect(() => gitLabOf({ ...env, GITLAB_TOKEN: "" })).toThrow("GITLAB_TOKEN is not set");
    expect(gitLabOf({})).toBeUndefined();
  });
});
