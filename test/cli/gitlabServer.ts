/** Fake GitLab API for notes and issues of one project, with the same validation as the real one for the calls used here. */

import { createServer, type IncomingMessage } from "node:http";
import { type AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

/** The token belongs to this account. */
const author = { id: 42 };

interface Note {
  readonly author: { readonly id: number };
  readonly id: number;
  body: string;
}
interface Issue {
  readonly author: { readonly id: number };
  readonly iid: number;
  title: string;
  description: string;
  state: string;
}

export class GitLabServer {
  readonly notes: Note[] = [];
  readonly issues: Issue[] = [];
  /** Requests that were not GET. */
  readonly writes: string[] = [];
  /** The commit of the branch release/main. */
  head = "a1b2";
  private readonly server = createServer((request, response) => {
    void text(request).then((sent) => {
      const body = this.answer(request, sent);
      const status = body === undefined ? 404 : request.method === "POST" ? 201 : 200;
      response.writeHead(status, { "content-type": "application/json" });
      response.end(JSON.stringify(body ?? { message: "404 Not found" }));
    });
  });

  /** @returns the address for CI_API_V4_URL */
  async listen(): Promise<string> {
    await new Promise<void>((resolve) => this.server.listen(0, "127.0.0.1", resolve));
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}/api/v4`;
  }

  close(): void {
    this.server.closeAllConnections();
    this.server.close();
  }

  private answer({ method = "GET", url = "", headers }: IncomingMessage, sent: string): unknown {
    const { pathname, searchParams: query } = new URL(url, "http://localhost");
    // GitLab answers 404 for a project that the token cannot read.
    if (headers["private-token"] !== "token-of-the-test") return undefined;
    const path = pathname.replace("/api/v4/projects/7/", "");
    const value = (sent === "" ? {} : JSON.parse(sent)) as Record<string, string>;
    if (method !== "GET") this.writes.push(`${method} ${path}`);
    if (path === "/api/v4/user") return author;
    if (method === "PUT") return this.change(path, value);
    // A slash in a branch's name must be encoded.
    if (path === "repository/branches/release%2Fmain") return { commit: { id: this.head } };
    if (path === "repository/commits/a1b2/merge_requests") return [{ iid: 5, state: "merged" }];
    const { body = "", title = "", description = "" } = value;
    if (path === "merge_requests/5/notes")
      return method === "GET"
        ? page(this.notes, query)
        : added(this.notes, { id: 100, body, author });
    if (path === "issues")
      return method === "GET"
        ? page(
            this.issues.filter(({ state }) => state === query.get("state")),
            query,
          )
        : added(this.issues, { iid: 3, title, description, state: "opened", author });
    return path === "issues/3/notes" ? { id: 101, body } : undefined;
  }

  private change(path: string, { state_event: event, ...value }: Record<string, string>): unknown {
    const note = this.notes.find(({ id }) => path === `merge_requests/5/notes/${id}`);
    const issue = this.issues.find(({ iid }) => path === `issues/${iid}`);
    return (
      (note ?? issue) &&
      Object.assign((note ?? issue) as object, value, event === "close" && { state: "closed" })
    );
  }
}

function added<T>(list: T[], item: T): T {
  list.push(item);
  return item;
}

/** 20 items a page by default, at most 100. */
function page(all: readonly unknown[], query: URLSearchParams): unknown[] {
  const size = Math.min(100, Number(query.get("per_page") ?? 20));
  const start = (Number(query.get("page") ?? 1) - 1) * size;
  return all.slice(start, start + size);
}
