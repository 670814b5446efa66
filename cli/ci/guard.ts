/** Decides whether a job may deploy: a person has confirmed it, and its commit is still the head of the branch. */

import { appendFileSync } from "node:fs";
import { inline } from "../../components/shared/markdownText";
import { UsageError } from "../shared/terminal/usageError";
import { type CiJob, ForgeError } from "./forge";
import { forgeOf } from "./forgeOf";

export interface GuardOptions {
  /** The environment whose approval counts as a confirmation. */
  readonly environment?: string;
  /** The commit that the person meant, which may be abbreviated. If it is empty, any commit is accepted. */
  readonly commit?: string;
}

export interface GuardAnswer {
  readonly allowed: boolean;
  readonly reason: string;
}

/** Runs `fleet ci guard`, and returns the exit code. */
export async function guardInCi(options: GuardOptions): Promise<number> {
  const deployment = forgeOf(process.env)?.deployment;
  if (deployment === undefined)
    throw new UsageError(
      "this is not a job of GitHub Actions or GitLab CI",
      "elsewhere, run fleet up without --yes: it asks before it deploys",
    );
  const { allowed, reason } = await judgeDeployment(deployment, options);
  const text = allowed ? reason : `not deployed: ${reason}`;
  process.stderr.write(`fleet: ${text}\n`);
  const summary = process.env["GITHUB_STEP_SUMMARY"];
  if (summary) appendFileSync(summary, `${inline(text)}\n`);
  return allowed ? 0 : 1;
}

/** Decides whether the job may deploy. Whatever the forge cannot confirm is refused. */
export async function judgeDeployment(
  deployment: CiJob,
  { environment, commit: meant = "" }: GuardOptions,
): Promise<GuardAnswer> {
  const { commit, branch, howToStart } = deployment;
  const refused = (reason: string): GuardAnswer => ({ allowed: false, reason });
  const short = commit.slice(0, 12);
  if (branch === undefined || commit === "") return refused("this job does not run on a branch");
  const wanted = meant.trim().toLowerCase();
  if (wanted !== "" && !/^[0-9a-f]{7,64}$/.test(wanted))
    return refused("the commit must be given as at least 7 hexadecimal digits");
  if (!commit.startsWith(wanted))
    return refused(`this run is for ${short}, not for ${wanted}; read the preview of ${short}`);
  try {
    const confirmation = await deployment.confirmation(environment);
    if (confirmation === undefined) return refused(`nobody has confirmed this run; ${howToStart}`);
    const head = await deployment.headOf(branch);
    if (head !== commit)
      return refused(
        `${short} is no longer the head of ${branch}; read the preview of ${head.slice(0, 12)}, and deploy that`,
      );
    return { allowed: true, reason: `${short} is the head of ${branch}, ${confirmation}` };
  } catch (error) {
    if (!(error instanceof ForgeError)) throw error;
    return refused(`the confirmation and the head cannot be checked: ${error.message}`);
  }
}

/**
 * Finds out, after the preview of a push, whether `up` can wait for an approval or has to be started by hand.
 * @returns `text` for the job's summary
 */
export async function nextStep(
  deployment: CiJob,
  environment: string,
): Promise<{ readonly hasReviewers: boolean; readonly text: string }> {
  const byHand = (why: string) => ({
    hasReviewers: false,
    text: deployment.isManual
      ? "This run was started by hand, so the job up follows."
      : `Not deployed: ${why}. To deploy, ${deployment.howToStart}.`,
  });
  try {
    if (!(await deployment.hasReviewers(environment)))
      return byHand(`the environment ${environment} has no required reviewer`);
    return { hasReviewers: true, text: "To deploy, approve the job up." };
  } catch (error) {
    if (!(error instanceof ForgeError)) throw error;
    return byHand(`the reviewers of the environment ${environment} are unknown (${error.message})`);
  }
}
