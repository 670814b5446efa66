/** Fake GitHub API for comments, issues, branches and environments, with the same validation as the real one for the calls used here. */

import { createServer, type IncomingMessage } from "node:http";
import { type AddressInfo } from "node:net";

export interface Account {
  readonly login: string;
  readonly type: "User" | "Bot";
}

export const ACTIONS: Account = { login: "github-actions[bot]", type: "Bot" };

export interface Comment {
  readonly user: Account;
  readonly id: number;
  body: string;
}

export interface Issue {
  readonly user: Account;
  readonly number: number;
  title: string;
  body: string;
  state: string;
  readonly comments: Comment[];
  readonly pull_request?: object;
}

export interface Review {
  readonly state: "approved" | "rejected" | "pending";
  readonly user: Account;
  readonly environments: readonly { readonly name: string }[];
}

export interface Answer {
  readonly status: number;
  readonly body: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Maximum length in characters, as GitHub counts them. */
const LONGEST_BODY = 65_536;

export class GitHubServer {
  /** The token belongs to this account. */
  account = ACTIONS;
  readonly issues: Issue[] = [];
  /** Commit → pull requests that contain it. */
  readonly commits = new Map<string, readonly Issue[]>();
  /** Requests that were not GET. */
  readonly writes: string[] = [];
  /** Requests that the token has no permission for get GitHub's error. */
  mayWrite = true;
  /** The job's `permissions`, in a private repository; undefined: all. */
  permissions: Readonly<Record<string, string>> | undefined;
  /** Branch → commit. */
  readonly heads = new Map<string, string>();
  /** Name → protection rules. */
  readonly environments = new Map<string, readonly { type: string; reviewers?: object[] }[]>();
  /** Run → its reviews. */
  readonly reviews = new Map<string, readonly Review[]>();
  /** Given to the next requests instead of their answers. */
  readonly faults: Answer[] = [];
  private lastId = 1000;
  private readonly server = createServer((request, response) => {
    void readAll(request).then((text) => {
      const { status, body, headers } = this.faults.shift() ?? this.answer(request, text);
      response.writeHead(status, { "content-type": "application/json", ...headers });
      response.end(JSON.stringify(body));
    });
  });

  /** @returns the address for GITHUB_API_URL */
  async listen(): Promise<string> {
    await new Promise<void>((resolve) => this.server.listen(0, "127.0.0.1", resolve));
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.server.closeAllConnections();
    this.server.close();
  }

  add(issue: Partial<Issue>): Issue {
    const made = {
      number: this.issues.length + 1,
      title: "",
      body: "",
      state: "open",
      comments: [],
      user: this.account,
      ...issue,
    };
    this.issues.push(made);
    return made;
  }

  addComment(issue: Issue, body: string, user = this.account): Comment {
    const comment = { id: (this.lastId += 1), body, user };
    issue.comments.push(comment);
    return comment;
  }

  private answer(request: IncomingMessage, text: string): Answer {
    const { method = "GET", url = "", headers } = request;
    const { pathname, searchParams } = new URL(url, "http://localhost");
    if (headers.authorization !== "Bearer token-of-the-test")
      return { status: 401, body: { message: "Bad credentials" } };
    const path = pathname.replace(/^\/repos\/team\/fleet\//, "");
    const value = (text === "" ? {} : JSON.parse(text)) as { body?: string; title?: string };
    if (path === "/graphql") return { status: 200, body: { data: { viewer: this.account } } };
    if (path === "/user" && this.account.type === "User")
      return { status: 200, body: this.account };
    if (path === "/user" || !this.isPermitted(method, path))
      return { status: 403, body: { message: "Resource not accessible by integration" } };
    if (method !== "GET") {
      if ((value.body ?? "").length > LONGEST_BODY)
        return { status: 422, body: { message: "Validation Failed" } };
      this.writes.push(`${method} ${path}`);
    }
    const found =
      (method === "GET" ? this.deploymentAt(path) : undefined) ??
      this.route(method, path, searchParams, value);
    return found === undefined
      ? { status: 404, body: { message: "Not Found" } }
      : { status: method === "POST" ? 201 : 200, body: found };
  }

  private isPermitted(method: string, path: string): boolean {
    if (method !== "GET" && !this.mayWrite) return false;
    const { permissions } = this;
    if (permissions === undefined) return true;
    const scopes = /^(actions|environments)\//.test(path)
      ? ["actions"]
      : path.startsWith("git/")
        ? ["contents"]
        : path.startsWith("commits/")
          ? ["pull-requests"]
          : ["issues", ...(path.includes("comments") ? ["pull-requests"] : [])];
    const levels = method === "GET" ? ["read", "write"] : ["write"];
    return scopes.some((scope) => levels.includes(permissions[scope] ?? "none"));
  }

  private deploymentAt(path: string): unknown {
    const branch = /^git\/ref\/heads\/(.+)$/.exec(path)?.[1] ?? "";
    const sha = this.heads.get(branch);
    if (sha) return { ref: `refs/heads/${branch}`, object: { type: "commit", sha } };
    const name = /^environments\/(.+)$/.exec(path)?.[1] ?? "";
    const rules = this.environments.get(name);
    if (rules) return { name, protection_rules: rules };
    const run = /^actions\/runs\/(\d+)\/approvals$/.exec(path)?.[1];
    return run && (this.reviews.get(run) ?? []);
  }

  private route(
    method: string,
    path: string,
    query: URLSearchParams,
    value: { body?: string; title?: string },
  ): unknown {
    const issue = this.issues.find(({ number }) => path.startsWith(`issues/${number}/comments`));
    const one = this.issues.find(({ number }) => path === `issues/${number}`);
    const comment = this.issues
      .flatMap(({ comments }) => comments)
      .find(({ id }) => path === `issues/comments/${id}`);
    const [, commit = ""] = /^commits\/(\w+)\/pulls$/.exec(path) ?? [];
    if (method === "GET" && commit !== "") {
      const merged = { merged_at: "2026-11-01T10:00:00Z" };
      return page(
        (this.commits.get(commit) ?? []).map(({ number, title }) => ({ number, title, ...merged })),
        query,
      );
    }
    if (method === "GET" && issue) return page(issue.comments, query);
    if (method === "GET" && path === "issues")
      return page(
        this.issues.filter(({ state }) => state === (query.get("state") ?? "open")),
        query,
      );
    if (method === "POST" && issue) return this.addComment(issue, value.body ?? "");
    if (method === "POST" && path === "issues" && value.title) return this.add(value);
    if (method === "PATCH")
      return (comment ?? one) && Object.assign((comment ?? one) as object, value);
    return undefined;
  }
}

/** 30 items a page by default, at most 100. */
function page(all: readonly unknown[], query: URLSearchParams): unknown[] {
  const size = Math.min(100, Number(query.get("per_page") ?? 30));
  const start = (Number(query.get("page") ?? 1) - 1) * size;
  return all.slice(start, start + size);
}

async function readAll(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString("utf8");
}
