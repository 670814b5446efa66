/** The workflow that `fleet init` writes. docs/operate/pull-requests.md has the commands to check it with actionlint and zizmor. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { root } from "./run";

interface Step {
  readonly uses?: string;
  readonly run?: string;
  readonly with?: Readonly<Record<string, unknown>>;
}
interface Job {
  readonly if?: string;
  readonly permissions?: Readonly<Record<string, string>>;
  readonly environment?: string;
  readonly concurrency?: Readonly<Record<string, unknown>>;
  readonly steps: readonly Step[];
}

const read = (name: string): string =>
  readFileSync(join(root, "cli", "init", "github", name), "utf8");
const workflow = parse(read("fleet.yml")) as {
  on: object;
  permissions: object;
  jobs: Readonly<Record<string, Job>>;
};
const action = parse(read("action.yml")) as { runs: { steps: readonly Step[] } };
const jobs = Object.entries(workflow.jobs);
const steps = [...jobs.flatMap(([, job]) => job.steps), ...action.runs.steps];

describe("the workflow for GitHub", () => {
  it("pins every action to a commit, and leaves no token in the checkout", () => {
    for (const { uses, with: inputs } of steps) {
      if (uses === undefined || uses === "./.github/actions/fleet") continue;
      expect(uses).toMatch(/@[0-9a-f]{40}$/);
      if (uses.startsWith("actions/checkout")) expect(inputs?.["persist-credentials"]).toBe(false);
    }
  });

  it("puts no untrusted input into a script", () => {
    for (const { run } of steps) expect(run ?? "").not.toContain("${{");
  });

  it("gives forks no secrets and no write permission", () => {
    expect(Object.keys(workflow.on)).not.toContain("pull_request_target");
    expect(workflow.permissions).toEqual({});
    const { check, ...others } = workflow.jobs;
    expect(check?.permissions).toEqual({ contents: "read" });
    expect(JSON.stringify(check)).not.toContain("secrets.");
    const own = "head.repo.full_name == github.repository";
    for (const job of Object.values(others)) {
      expect(job.environment).toMatch(/^fleet/);
      // Every alternative excludes pull requests from forks.
      for (const when of job.if?.split("||") ?? [""])
        expect(when).toMatch(
          new RegExp(`event_name == '(push|schedule|workflow_dispatch)'|${own}`),
        );
    }
  });

  it("repairs only on a schedule that the team turns on, outside of the protected environment", () => {
    const { repair, drift } = workflow.jobs;
    const [, cron] = /^ +# - cron: "(.*)"$/m.exec(read("fleet.yml")) ?? [];
    expect(workflow.on).toMatchObject({ schedule: [{ cron: "17 5 * * *" }] });
    expect(repair?.if).toContain(`github.event.schedule == '${cron}'`);
    expect(drift?.if).toContain(`github.event.schedule != '${cron}'`);
    expect(repair?.environment).toBe("fleet-repair");
    expect(repair?.steps.flatMap(({ run }) => run ?? [])).toEqual([
      "npx fleet repair --stack STACK_NAME || [ $? = 3 ]",
    ]);
  });

  it("never cancels a running `up`", () => {
    expect(workflow.jobs["up"]?.concurrency).toEqual({
      group: "fleet-STACK_NAME",
      "cancel-in-progress": false,
    });
  });
});
