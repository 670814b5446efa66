/** CI trusts only the comments and issues of its own account, and shows no e-mail address in public. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gitHubOf } from "../../cli/ci/github";
import { gitLabOf } from "../../cli/ci/gitlab";
import { forReaders, JobLog } from "../../cli/ci/privacy";
import { type Account, ACTIONS, GitHubServer } from "./githubServer";
import { GitLabServer } from "./gitlabServer";

const MARKER = "<!-- fleet:preview:prod -->";
const THEIRS = `${MARKER} theirs`;
const STRANGERS: Account[] = [
  { login: "passer-by", type: "User" },
  { login: "echo[bot]", type: "Bot" },
];

it.each<Account>([ACTIONS, { login: "ops", type: "User" }, { login: "ops[bot]", type: "Bot" }])(
  "on GitHub, $login leaves the texts of others alone, and finds its own",
  async (account) => {
    const server = Object.assign(new GitHubServer(), { account });
    const forge = gitHubOf({
      GITHUB_REPOSITORY: "team/fleet",
      GITHUB_TOKEN: "token-of-the-test",
      GITHUB_API_URL: await server.listen(),
    });
    try {
      const request = server.add({ pull_request: {} });
      for (const user of STRANGERS) {
        server.addComment(request, THEIRS, user);
        server.add({ body: THEIRS, user });
      }
      expect(await forge?.commentIn(1, MARKER)).toBeUndefined();
      expect(await forge?.openIssue(MARKER)).toBeUndefined();
      expect(await forge?.comment(1, MARKER, `${MARKER} first`)).toBe("made");
      expect(await forge?.comment(1, MARKER, `${MARKER} next`)).toBe("edited");
      expect(request.comments.map(({ body }) => body)).toEqual([THEIRS, THEIRS, `${MARKER} next`]);
      await forge?.createIssue("drift", MARKER);
      expect(await forge?.openIssue(MARKER)).toBe(4);
    } finally {
      server.close();
    }
  },
);

it("on GitLab, leaves the texts of others alone, and finds its own", async () => {
  const server = new GitLabServer();
  const forge = gitLabOf({
    CI_API_V4_URL: await server.listen(),
    CI_PROJECT_ID: "7",
    GITLAB_TOKEN: "token-of-the-test",
  });
  try {
    const author = { id: 9 };
    server.notes.push({ id: 1, body: THEIRS, author });
    server.issues.push({ iid: 1, title: "", description: THEIRS, state: "opened", author });
    expect(await forge?.commentIn(5, MARKER)).toBeUndefined();
    expect(await forge?.openIssue(MARKER)).toBeUndefined();
    expect(await forge?.comment(5, MARKER, `${MARKER} ours`)).toBe("made");
    expect(await forge?.commentIn(5, MARKER)).toBe(`${MARKER} ours`);
  } finally {
    server.close();
  }
});

describe("e-mail addresses", () => {
  const LINE = "+ ann.lee@example.com:22, bo@github → root@h1.example.com, tool@1.2.3";
  const HIDDEN = "+ (e-mail):22, (e-mail) → root@h1.example.com, tool@1.2.3";
  const folder = mkdtempSync(join(tmpdir(), "event-"));
  afterAll(() => rmSync(folder, { recursive: true }));

  it.each([
    [{ repository: { private: false } }, HIDDEN],
    [{}, HIDDEN],
    [{ repository: { private: true } }, LINE],
  ])("in a job of GitHub with the event %j", (event, shown) => {
    writeFileSync(join(folder, "event.json"), JSON.stringify(event));
    const env = { GITHUB_REPOSITORY: "team/fleet", GITHUB_EVENT_PATH: join(folder, "event.json") };
    expect(forReaders({ lines: [LINE] }, env)).toEqual({ lines: [shown] });
  });

  it.each([
    ["public", HIDDEN],
    ["private", LINE],
  ])("in a %s project of GitLab", (visibility, shown) => {
    expect(forReaders(LINE, { CI_PROJECT_ID: "7", CI_PROJECT_VISIBILITY: visibility })).toBe(shown);
  });

  it("are hidden in the log, also if they arrive in parts", () => {
    jest.replaceProperty(process, "env", { CI_PROJECT_ID: "7" });
    const write = jest.spyOn(process.stdout, "write").mockImplementation(() => true);
    const log = new JobLog(() => undefined);
    for (const byte of Buffer.from(`${LINE}\n${LINE}`)) log.print("stdout", Buffer.of(byte));
    log.end();
    const printed = write.mock.calls.map(([text]) => String(text)).join("");
    jest.restoreAllMocks();
    expect(printed).toBe(`${HIDDEN}\n${HIDDEN}`);
  });
});
