/** Reads the history of the daemon's repository on this machine. */

import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type UrlLogin } from "../../hosts/logins";
import { singleLine } from "./untrusted";

export const FULL_ID = /^[0-9a-f]{40}$/i;

/** Gives git the login from two variables, so that it is in no command line and no file. */
const LOGIN_HELPER = `!f() { printf 'username=%s\\npassword=%s\\n' "$FLEET_GIT_USER" "$FLEET_GIT_PASSWORD"; }; f`;

/** Masking a shorter text would garble ordinary words. */
const SHORTEST_TOKEN = 6;

/** A preview waits this long for the repository. */
const CHECK_SECONDS = 15;

/** Runs git, and returns its output, with the reason if it has failed. */
export type GitRunner = (
  args: readonly string[],
  env: NodeJS.ProcessEnv,
) => Promise<{ output: string; failure?: string }>;

/** A temporary clone. It has only the commits, without their files, if the server can do that. */
export class Clone {
  private readonly folder = mkdtempSync(join(tmpdir(), "fleet-source-"));
  private readonly settings = ["http.lowSpeedLimit=1", "http.lowSpeedTime=60"];
  private readonly env = { ...process.env };

  /** @param url the repository's address without its login */
  constructor(
    readonly url: string,
    private readonly login: UrlLogin | undefined,
    private readonly run: GitRunner,
  ) {
    if (!login) return;
    // The empty value turns off the user's own helpers, which would store the login.
    this.settings.push("credential.helper=", `credential.helper=${LOGIN_HELPER}`);
    Object.assign(this.env, { FLEET_GIT_USER: login.user, FLEET_GIT_PASSWORD: login.password });
  }

  /** Clones the repository, and returns the reason if that fails. */
  async create(): Promise<string | undefined> {
    const options = ["--quiet", "--bare", "--origin=origin", "--filter=tree:0"];
    const { failure } = await this.git("clone", ...options, "--", this.url, this.folder);
    // A server may quote the token that it refuses.
    const token = this.login?.password || this.login?.user || "";
    return token.length < SHORTEST_TOKEN ? failure : failure?.replaceAll(token, "****");
  }

  /** Returns whether a branch or a tag points to the commit. This works before `create`. */
  async advertises(commit: string): Promise<boolean> {
    return (await this.git("ls-remote", "--", this.url)).output.includes(`${commit}\t`);
  }

  /** Resolves a ref. A missing full ID is fetched, because it may be on no branch, like the head of a pull request. */
  async commitOf(ref: string): Promise<string | undefined> {
    const find = async () =>
      (await this.inClone("rev-parse", "--quiet", "--verify", `${ref}^{commit}`)).output.trim();
    let found = await find();
    if (found === "" && FULL_ID.test(ref)) {
      await this.inClone("fetch", "--quiet", "origin", ref);
      found = await find();
    }
    return FULL_ID.test(found) ? found : undefined;
  }

  /** Returns the full IDs of the commits that begin with these digits. */
  async commitsStartingWith(digits: string): Promise<string[]> {
    if (!/^[0-9a-f]{4,39}$/i.test(digits)) return [];
    const ids = (await this.inClone("rev-parse", `--disambiguate=${digits}`)).output.split("\n");
    const commits: string[] = [];
    for (const id of ids.filter(Boolean)) if ((await this.commitOf(id)) === id) commits.push(id);
    return commits;
  }

  async mainBranch(): Promise<string> {
    return (await this.inClone("symbolic-ref", "--short", "HEAD")).output.trim() || "HEAD";
  }

  /** Lists the commits that `to` has and `from` lacks, or returns undefined if git cannot tell. */
  async log(from: string, to: string): Promise<string[] | undefined> {
    const options = ["--no-show-signature", "--format=%h %s", "--abbrev=7"];
    const { output, failure } = await this.inClone("log", ...options, `${from}..${to}`);
    return failure === undefined ? output.split("\n").filter(Boolean).map(singleLine) : undefined;
  }

  /** Fetches one commit without its files' contents, in place of `create`, and returns its `git ls-tree`. */
  async list(commit: string): Promise<string | undefined> {
    await this.git("init", "--quiet", "--bare", this.folder);
    await this.inClone("remote", "add", "--", "origin", this.url);
    const options = ["--quiet", "--no-tags", "--depth=1", "--filter=blob:none"];
    if ((await this.inClone("fetch", ...options, "origin", commit)).failure) return undefined;
    const { output, failure } = await this.inClone("ls-tree", "-r", "-z", "--full-tree", commit);
    return failure === undefined ? output : undefined;
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }

  private inClone(...args: string[]) {
    return this.git(`--git-dir=${this.folder}`, ...args);
  }

  private git(...args: string[]) {
    return this.run([...this.settings.flatMap((one) => ["-c", one]), ...args], this.env);
  }
}

/** Returns true only if this machine can read the repository without a question, and the commit is not there. */
export async function lacksCommit(url: string, commit: string, login?: UrlLogin): Promise<boolean> {
  const deadline = AbortSignal.timeout(CHECK_SECONDS * 1000);
  using clone = new Clone(url, login, unattendedGit(deadline));
  if ((await clone.advertises(commit)) || (await clone.create()) !== undefined) return false;
  return (await clone.commitOf(commit)) === undefined && !deadline.aborted;
}

/**
 * Returns those of the candidates that the commit `to` contains and `from` does not, or undefined if this machine cannot
 * read the repository without a question.
 */
export async function commitsGained(
  url: string,
  { from, to }: { readonly from: string; readonly to: string },
  candidates: readonly string[],
  login?: UrlLogin,
): Promise<string[] | undefined> {
  using clone = new Clone(url, login, unattendedGit(AbortSignal.timeout(CHECK_SECONDS * 1000)));
  const contains = async (commit: string, other: string) =>
    (await clone.log(commit, other))?.length === 0;
  if ((await clone.create()) !== undefined || (await clone.commitOf(to)) === undefined)
    return undefined;
  const gained: string[] = [];
  for (const one of candidates)
    if ((await contains(to, one)) && !(await contains(from, one))) gained.push(one);
  return gained;
}

/** Returns the commit's `git ls-tree`, or undefined if this machine cannot read it without a question. */
export async function listFiles(
  url: string,
  commit: string,
  login?: UrlLogin,
): Promise<string | undefined> {
  using clone = new Clone(url, login, unattendedGit(AbortSignal.timeout(CHECK_SECONDS * 1000)));
  return await clone.list(commit);
}

const NO_QUESTIONS = {
  GIT_TERMINAL_PROMPT: "0",
  GIT_ASKPASS: "",
  SSH_ASKPASS_REQUIRE: "never",
  GCM_INTERACTIVE: "never",
};

/** Runs git in a session of its own. There, ssh has no terminal to ask on, and ends with git at the deadline. */
function unattendedGit(deadline: AbortSignal): GitRunner {
  return (args, env) =>
    new Promise((resolve) => {
      if (deadline.aborted) return resolve({ output: "", failure: "the time is up" });
      const child = spawn("git", args, {
        env: { ...env, ...NO_QUESTIONS },
        stdio: ["ignore", "pipe", "ignore"],
        detached: true,
      });
      const end = (): void => void (child.pid && process.kill(-child.pid, "SIGKILL"));
      deadline.addEventListener("abort", end);
      let output = "";
      child.stdout.setEncoding("utf8").on("data", (text: string) => (output += text));
      child.on("error", ({ message }) => resolve({ output, failure: message }));
      child.on("exit", () => deadline.removeEventListener("abort", end));
      child.on("close", (code) => resolve(code === 0 ? { output } : { output, failure: "failed" }));
    });
}
