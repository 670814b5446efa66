/** How `fleet deploy` finds a commit, with the real git. */

import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { withTarget } from "../../../cli/deploy/repository";
import { type UsageError } from "../../../cli/shared/terminal/usageError";
import { lacksCommit } from "../../../components/shared/gitClone";
import { Repository } from "./repository";

const folder = mkdtempSync(join(tmpdir(), "deploy-source-"));
const repository = new Repository(join(folder, "r"));
const URL = `file://${repository.folder}`;
const first = repository.commit("First");
const branch = repository.commit("Try \u001b[31ma thing", "trial");
const second = repository.commit("Second");
const pull = repository.commit("From a fork", "fork");
repository.git("update-ref", "refs/pull/1/head", pull);
repository.git("branch", "-D", "fork");
repository.git("tag", "-a", "-m", "a release", "v1", second);
repository.git("config", "uploadpack.allowFilter", "true");
const line = (commit: string, subject: string) => `${commit.slice(0, 7)} ${subject}`;
const findTarget = (
  address: string,
  ref: string | undefined,
  running: string,
  isEncrypted = false,
) =>
  withTarget({ address, isEncrypted }, ref, async (target, compare) => ({
    ...target,
    between: await compare(running),
  }));
afterAll(() => rmSync(folder, { recursive: true }));

it.each([
  [undefined, "main"],
  ["v1", "v1"],
  ["origin/main", "main"],
  [second.slice(0, 7), null],
  [second.toUpperCase(), null],
])("finds %s, and the commits since the running one", async (ref, name) => {
  expect(await findTarget(URL, ref, first)).toEqual({
    commit: second,
    name,
    between: { added: [line(second, "Second")], dropped: [] },
  });
});

describe("a name that is both a branch and a tag", () => {
  beforeAll(() => {
    for (const name of ["both", first.slice(0, 8)]) repository.git("branch", name, branch);
    repository.git("tag", "both", first);
    repository.git("branch", "alike", first);
    repository.git("tag", "alike", first);
  });

  it.each([
    [
      "both",
      `refs/heads/both for ${branch.slice(0, 7)}, or refs/tags/both for ${first.slice(0, 7)}`,
    ],
    ["both^0", `refs/heads/both^0 for ${branch.slice(0, 7)}, or refs/tags/both^0 for`],
    [first.slice(0, 8), `, or ${first} for`],
  ])("refuses %s, with a spelling for each commit", async (ref, spellings) => {
    await expect(findTarget(URL, ref, first)).rejects.toMatchObject({
      message: expect.stringContaining("is ambiguous: it names 2 commits") as unknown,
      hint: expect.stringContaining(spellings) as unknown,
    });
  });

  it.each([
    ["refs/heads/both", branch],
    ["heads/both", branch],
    ["origin/both", branch],
    ["refs/remotes/origin/both", branch],
    ["tags/both", first],
    ["alike", first],
    ["origin/HEAD", second],
  ])("takes %s in the one way in which git does", async (ref, commit) => {
    expect((await findTarget(URL, ref, first)).commit).toBe(commit);
  });
});

it("lists what a branch takes back, without the control characters of a subject", async () => {
  expect((await findTarget(URL, "trial", second)).between).toEqual({
    added: [line(branch, "Try a thing")],
    dropped: [line(second, "Second")],
  });
});

it("finds a full ID that is on no branch", async () => {
  expect((await findTarget(URL, pull, second)).between?.added).toEqual([line(pull, "From a fork")]);
});

it.each(["f".repeat(40), "--all"])("cannot compare with %s", async (running) => {
  expect((await findTarget(URL, "main", running)).between).toBeNull();
});

it("says that a commit is missing only if it can read the repository", async () => {
  const missing = "f".repeat(40);
  const commits = [first, second, pull, missing];
  expect(await Promise.all(commits.map((commit) => lacksCommit(URL, commit)))).toEqual([
    false,
    false,
    false,
    true,
  ]);
  expect(await lacksCommit(join(folder, "absent.git"), missing)).toBe(false);
});

it.each([
  ["unpushed", 'has no branch, tag or commit "unpushed"'],
  ["f".repeat(40), "has no branch, tag or commit"],
  ["trial..main", "has no branch, tag or commit"],
  ["", "expected a branch"],
  ["--all", "expected a branch"],
])("refuses %j", (ref, message) => expect(findTarget(URL, ref, first)).rejects.toThrow(message));

it("takes only a full ID if this machine cannot read the repository", async () => {
  const absent = join(folder, "absent.git");
  await expect(findTarget(absent, "main", first)).rejects.toThrow(`cannot read ${absent}: `);
  expect(await findTarget(absent, second, first)).toEqual({
    commit: second,
    name: null,
    between: null,
  });
});

it("logs in to a static web server, and shows no password", async () => {
  repository.git("update-server-info");
  const login = `Basic ${Buffer.from("ada:planted/%s").toString("base64")}`;
  const server = createServer(({ url = "", headers }, reply) => {
    if (headers.authorization !== login)
      return void reply.writeHead(401, { "www-authenticate": "Basic" }).end();
    try {
      reply.end(readFileSync(join(repository.folder, ".git", url.replace(/\?.*/, ""))));
    } catch {
      reply.writeHead(404).end();
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const place = `127.0.0.1:${(server.address() as AddressInfo).port}/`;
  try {
    const found = await findTarget(`http://ada:planted%2F%25s@${place}`, undefined, first);
    expect(found.commit).toBe(second);
    await expect(findTarget(`http://ada:planted@${place}`, undefined, first)).rejects.toThrow(
      `cannot read http://${place}: Authentication failed for 'http://${place}'`,
    );
  } finally {
    server.close();
  }
});

describe("a server that refuses", () => {
  let answer: readonly [number, string];
  const server = createServer(({ headers }, reply) => {
    const [status, text] = headers.authorization ? answer : [401, ""];
    reply
      .writeHead(status, { "www-authenticate": "Basic", "content-type": "text/plain" })
      .end(text);
  });
  const address = (login = "ada:planted") =>
    `http://${login}@127.0.0.1:${(server.address() as AddressInfo).port}/r`;
  beforeAll(() => once(server.listen(0, "127.0.0.1"), "listening"));
  afterAll(() => void server.close());

  it("is named without the token in the path of an encrypted address", async () => {
    answer = [502, ""];
    const found = findTarget(`${address()}/saffron-amber-orchard/code.git`, "main", first, true);
    await expect(found).rejects.toThrow(/cannot read http:\S+\/r\/\*{4}\/code\.git: .*502/);
    await expect(found).rejects.not.toThrow("orchard");
  });

  it.each([
    [401, "Invalid username or token.", true],
    [401, "HTTP Basic: Access denied.", true],
    [403, "The token has expired: planted", true],
    [404, "Repository not found.", false],
    [401, "Repository not found.", false],
    [403, "Write access to repository not granted.", false],
    [502, "", false],
  ])("with %i %j has refused the token: %s", async (status, text, isToken) => {
    answer = [status, text];
    const said = await findTarget(address(), "main", first).then(
      () => "",
      ({ message, hint }: UsageError) => `${message} ${hint}`,
    );
    expect(said).toMatch(
      isToken
        ? /^the git token in p2p:source has expired.*config set --secret/
        : /^cannot read.*full ID/,
    );
    expect(said).not.toContain("planted");
  });

  it("only causes a warning for a full ID, which the hosts may have", async () => {
    answer = [401, ""];
    const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
    try {
      expect((await findTarget(address("planted"), second, first)).commit).toBe(second);
      expect(write.mock.calls).toEqual([[expect.stringMatching(/^warning: .* has expired/)]]);
    } finally {
      write.mockRestore();
    }
  });
});
