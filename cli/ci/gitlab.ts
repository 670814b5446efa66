import * as z from "zod";
import { UsageError } from "../shared/terminal/usageError";
import { type Api, ask, askFor, type CiJob, findFirst, type Forge } from "./forge";

interface Authored {
  readonly author?: { readonly id?: number } | null;
}
interface Note extends Authored {
  readonly id: number;
  readonly body: string;
}
interface Issue extends Authored {
  /** The number shown to users. */
  readonly iid: number;
  readonly description: string | null;
  readonly state: string;
}

const USER = z.object({ id: z.number() });

export class GitLab implements Forge {
  private account: Promise<z.infer<typeof USER>> | undefined;

  constructor(
    private readonly api: Api,
    readonly request: number | undefined,
    readonly pushed: string | undefined,
    readonly deployment: CiJob,
    /** The address of the API itself, above the project's. */
    private readonly root: string,
  ) {}

  async requestOf(commit: string): Promise<number | undefined> {
    const path = `repository/commits/${commit}/merge_requests`;
    return (await findFirst<Issue>(this.api, path, ({ state }) => state === "merged"))?.iid;
  }

  async commentIn(request: number, marker: string): Promise<string | undefined> {
    return (await this.find(request, marker))?.body;
  }

  async comment(request: number, marker: string, body: string): Promise<"edited" | "made"> {
    const path = `merge_requests/${request}/notes`;
    const found = await this.find(request, marker);
    await (found
      ? ask(this.api, "PUT", `${path}/${found.id}`, { body })
      : ask(this.api, "POST", path, { body }));
    return found ? "edited" : "made";
  }

  private find(request: number, marker: string): Promise<Note | undefined> {
    const path = `merge_requests/${request}/notes`;
    return findFirst<Note>(
      this.api,
      path,
      (note) => note.body.startsWith(marker) && this.isOwn(note),
    );
  }

  private async isOwn({ author }: Authored): Promise<boolean> {
    this.account ??= askFor({ ...this.api, url: this.root }, "user", USER);
    return author?.id === (await this.account).id;
  }

  async openIssue(marker: string): Promise<number | undefined> {
    const found = await findFirst<Issue>(
      this.api,
      "issues?state=opened",
      (issue) => issue.description?.startsWith(marker) === true && this.isOwn(issue),
    );
    return found?.iid;
  }

  async createIssue(title: string, description: string): Promise<void> {
    await ask(this.api, "POST", "issues", { title, description });
  }

  async updateIssue(issue: number, title: string, description: string): Promise<void> {
    await ask(this.api, "PUT", `issues/${issue}`, { title, description });
  }

  async closeIssue(issue: number, why: string): Promise<void> {
    await ask(this.api, "POST", `issues/${issue}/notes`, { body: why });
    await ask(this.api, "PUT", `issues/${issue}`, { state_event: "close" });
  }
}

/**
 * Returns the forge in a job of GitLab's CI, and undefined elsewhere.
 * @throws UsageError if the token is missing
 */
export function gitLabOf(env: NodeJS.ProcessEnv): GitLab | undefined {
  const { CI_API_V4_URL: api, CI_PROJECT_ID: project, GITLAB_TOKEN: token } = env;
  if (!api || !project) return undefined;
  if (!token)
    throw new UsageError(
      "GITLAB_TOKEN is not set",
      "it is a project access token with the scope api, as a masked variable; a protected one is missing on other branches",
    );
  const request = Number(env["CI_MERGE_REQUEST_IID"]);
  const projectApi: Api = {
    name: "GitLab",
    url: `${api}/projects/${project}`,
    headers: { "private-token": token },
    needs: "GITLAB_TOKEN needs the scope api and the role Reporter or higher",
  };
  return new GitLab(
    projectApi,
    Number.isInteger(request) && request > 0 ? request : undefined,
    env["CI_PIPELINE_SOURCE"] === "push" ? env["CI_COMMIT_SHA"] : undefined,
    gitLabDeployment(projectApi, env),
    api,
  );
}

const BRANCH = z.object({ commit: z.object({ id: z.string() }) });

/** Takes only a manual start as confirmation. Every GitLab plan has manual jobs, so approvals are not asked for. */
function gitLabDeployment(api: Api, env: NodeJS.ProcessEnv): CiJob {
  const isManual = env["CI_JOB_MANUAL"] === "true";
  return {
    commit: env["CI_COMMIT_SHA"] ?? "",
    branch: env["CI_COMMIT_BRANCH"] || undefined,
    isManual,
    howToStart: "start the job up by hand (when: manual)",
    headOf: async (branch) =>
      (await askFor(api, `repository/branches/${encodeURIComponent(branch)}`, BRANCH)).commit.id,
    confirmation: () =>
      Promise.resolve(isManual ? `started by ${env["GITLAB_USER_LOGIN"] ?? "hand"}` : undefined),
    hasReviewers: () => Promise.resolve(false),
  };
}
