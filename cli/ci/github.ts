import { readFileSync } from "node:fs";
import { UsageError } from "../shared/terminal/usageError";
import { type Api, ask, type CiJob, findFirst, type Forge } from "./forge";
import { ownAccount } from "./githubAccount";
import { gitHubDeployment, type Sender } from "./githubDeployment";

interface Entry {
  readonly id: number;
  readonly number: number;
  readonly body: string | null;
  readonly user?: Sender | null;
  /** Set only for pull requests, which the API lists among the issues. */
  readonly pull_request?: object;
  /** Set once a pull request is merged. */
  readonly merged_at?: string | null;
}

export class GitHub implements Forge {
  constructor(
    private readonly api: Api,
    readonly request: number | undefined,
    readonly pushed: string | undefined,
    readonly deployment: CiJob,
    private readonly isOwn: (author: Sender) => Promise<boolean>,
  ) {}

  async requestOf(commit: string): Promise<number | undefined> {
    const path = `commits/${commit}/pulls`;
    return (await findFirst<Entry>(this.api, path, ({ merged_at: merged }) => !!merged))?.number;
  }

  async commentIn(request: number, marker: string): Promise<string | undefined> {
    return (await this.find(request, marker))?.body ?? undefined;
  }

  async comment(request: number, marker: string, body: string): Promise<"edited" | "made"> {
    const found = await this.find(request, marker);
    await (found
      ? ask(this.api, "PATCH", `issues/comments/${found.id}`, { body })
      : ask(this.api, "POST", `issues/${request}/comments`, { body }));
    return found ? "edited" : "made";
  }

  private find(request: number, marker: string): Promise<Entry | undefined> {
    const path = `issues/${request}/comments`;
    return findFirst<Entry>(this.api, path, (entry) => this.isOurs(entry, marker));
  }

  private async isOurs({ body, user }: Entry, marker: string): Promise<boolean> {
    return body?.startsWith(marker) === true && !!user && this.isOwn(user);
  }

  async openIssue(marker: string): Promise<number | undefined> {
    const found = await findFirst<Entry>(
      this.api,
      "issues?state=open",
      (entry) => entry.pull_request === undefined && this.isOurs(entry, marker),
    );
    return found?.number;
  }

  async createIssue(title: string, body: string): Promise<void> {
    await ask(this.api, "POST", "issues", { title, body });
  }

  async updateIssue(issue: number, title: string, body: string): Promise<void> {
    await ask(this.api, "PATCH", `issues/${issue}`, { title, body });
  }

  async closeIssue(issue: number, why: string): Promise<void> {
    await ask(this.api, "POST", `issues/${issue}/comments`, { body: why });
    const closed = { state: "closed", state_reason: "completed" };
    await ask(this.api, "PATCH", `issues/${issue}`, closed);
  }
}

/**
 * Returns the forge in a job of GitHub Actions, and undefined elsewhere.
 * @throws UsageError if the token is missing
 */
export function gitHubOf(env: NodeJS.ProcessEnv): GitHub | undefined {
  const { GITHUB_REPOSITORY: repository, GITHUB_API_URL: api, GITHUB_TOKEN: token } = env;
  if (!repository) return undefined;
  if (!token)
    throw new UsageError(
      "GITHUB_TOKEN is not set",
      "add this to the workflow's step: env: { GITHUB_TOKEN: ${{ github.token }} }",
    );
  const root = api ?? "https://api.github.com";
  const repositoryApi: Api = {
    name: "GitHub",
    url: `${root}/repos/${repository}`,
    headers: {
      accept: "application/vnd.github+json",
      authorization: `Bearer ${token}`,
      "x-github-api-version": "2022-11-28",
    },
    needs:
      "the job needs permissions pull-requests: write (or issues: write, to report drift); a pull request from a fork gets neither",
  };
  const event = readEvent(env["GITHUB_EVENT_PATH"]);
  const number = event.pull_request?.number;
  const isOnBranch = ["push", "workflow_dispatch"].includes(env["GITHUB_EVENT_NAME"] ?? "");
  return new GitHub(
    repositoryApi,
    typeof number === "number" ? number : undefined,
    isOnBranch ? env["GITHUB_SHA"] : undefined,
    gitHubDeployment(repositoryApi, env, event.sender),
    ownAccount({ ...repositoryApi, url: root }),
  );
}

interface Event {
  readonly pull_request?: { readonly number?: unknown };
  readonly sender?: Sender;
  readonly repository?: { readonly private?: unknown };
}

/** Reads the event that started the job from its JSON file. */
export function readEvent(file: string | undefined): Event {
  return file ? (JSON.parse(readFileSync(file, "utf8")) as Event) : {};
}
