/** Asks the daemon's repository for a commit, and for what lies between it and the pinned one. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { singleLine } from "../../components/untrusted";
import { encodeLogin, splitLogins } from "../../hosts/logins";
import { foreground } from "../foreground";
import { UsageError } from "../usageError";

export interface Target {
  readonly commit: string;
  /** The branch or tag; null for a commit's ID. */
  readonly name: string | null;
  /** Each commit as its short ID and its subject, newest first; null if the repository cannot tell. */
  readonly between: { readonly added: string[]; readonly dropped: string[] } | null;
}

const FULL_ID = /^[0-9a-f]{40}$/i;

/** Gives git the login from two variables, so that it is in no command line and no file. */
const LOGIN_HELPER = `!f() { printf 'username=%s\\npassword=%s\\n' "$FLEET_GIT_USER" "$FLEET_GIT_PASSWORD"; }; f`;

/**
 * Finds the commit that a ref names, and the commits between it and the pinned one.
 * @param address may have a login
 * @param ref undefined means the head of the main branch
 * @throws UsageError
 */
export async function findTarget(
  address: string,
  ref: string | undefined,
  pinned: string,
): Promise<Target> {
  if (ref !== undefined && !/^[^-^\s]\S*$/.test(ref))
    throw new UsageError(`expected a branch, a tag or a commit's ID, got ${JSON.stringify(ref)}`);
  const clone = new Clone(address);
  try {
    const failure = await clone.create();
    if (failure === undefined) return await targetIn(clone, ref, pinned);
    // The hosts may reach a repository that this machine does not.
    if (ref !== undefined && FULL_ID.test(ref))
      return { commit: ref.toLowerCase(), name: null, between: null };
    throw new UsageError(
      `cannot read ${clone.url}: ${failure}`,
      "a full ID of 40 digits needs no answer from the repository",
    );
  } finally {
    clone.remove();
  }
}

async function targetIn(clone: Clone, ref: string | undefined, pinned: string): Promise<Target> {
  const commit = await clone.commitOf(ref ?? "HEAD");
  if (commit === undefined)
    throw ref === undefined
      ? new UsageError(`${clone.url} has no main branch`, "name a branch: fleet deploy BRANCH")
      : new UsageError(
          `${clone.url} has no branch, tag or single commit ${JSON.stringify(ref)}`,
          "hosts fetch from there, so push it first",
        );
  const name = singleLine(ref ?? (await clone.mainBranch()));
  const between =
    (await clone.commitOf(pinned)) === undefined
      ? null
      : { added: await clone.log(pinned, commit), dropped: await clone.log(commit, pinned) };
  // Somebody may have shipped a branch on purpose.
  if (ref === undefined && between?.dropped.length !== 0)
    throw new UsageError(
      `the head of ${name} does not descend from the pinned commit ${pinned.slice(0, 7)}, so it may take changes back`,
      `to see them, and to ship it all the same: fleet deploy ${name}`,
    );
  return { commit, name: commit.startsWith(name.toLowerCase()) ? null : name, between };
}

/** A temporary clone. It has only the commits, without their files, if the server can do that. */
class Clone {
  /** The repository's address without its login. */
  readonly url: string;
  private readonly folder = mkdtempSync(join(tmpdir(), "fleet-source-"));
  private readonly settings = ["http.lowSpeedLimit=1", "http.lowSpeedTime=60"];
  private readonly env = { ...process.env };

  constructor(address: string) {
    const { text, logins } = splitLogins(encodeLogin(address));
    const [login] = logins;
    this.url = text;
    if (!login) return;
    // The empty value turns off the user's own helpers, which would store the login.
    this.settings.push("credential.helper=", `credential.helper=${LOGIN_HELPER}`);
    Object.assign(this.env, { FLEET_GIT_USER: login.user, FLEET_GIT_PASSWORD: login.password });
  }

  /** Clones the repository, and returns the reason if that fails. */
  async create(): Promise<string | undefined> {
    const options = ["--quiet", "--bare", "--origin=origin", "--filter=tree:0"];
    const { failure } = await this.git("clone", ...options, "--", this.url, this.folder);
    return failure;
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

  async mainBranch(): Promise<string> {
    return (await this.inClone("symbolic-ref", "--short", "HEAD")).output.trim() || "HEAD";
  }

  /** Lists the commits that `to` has and `from` lacks. */
  async log(from: string, to: string): Promise<string[]> {
    const options = ["--no-show-signature", "--format=%h %s", "--abbrev=7"];
    const { output, failure } = await this.inClone("log", ...options, `${from}..${to}`);
    if (failure !== undefined) throw new UsageError(`cannot read ${this.url}: ${failure}`);
    return output.split("\n").filter(Boolean).map(singleLine);
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }

  private inClone(...args: string[]) {
    return this.git(`--git-dir=${this.folder}`, ...args);
  }

  private async git(...args: string[]): Promise<{ output: string; failure?: string }> {
    const printed = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
    const argv = ["git", ...this.settings.flatMap((one) => ["-c", one]), ...args];
    const code = await foreground(argv, {
      env: this.env,
      print: (stream, text) => printed[stream].push(text),
    }).catch((error: Error) => {
      printed.stderr.push(Buffer.from(`git cannot be started (${error.message})`));
      return 1;
    });
    if (code === 130 || code === 143) throw new UsageError("interrupted; nothing was changed");
    const output = Buffer.concat(printed.stdout).toString();
    if (code === 0) return { output };
    const lines = Buffer.concat(printed.stderr).toString().trim().split("\n");
    const reason = lines.find((line) => !/^warning: /i.test(line)) ?? "";
    return { output, failure: singleLine(reason).replace(/^fatal: /, "") };
  }
}
