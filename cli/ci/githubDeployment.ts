/** Asks GitHub about approvals, manual starts and branches. */

import * as z from "zod";
import { type Api, askFor, type CiJob, ForgeError } from "./forge";

const REFERENCE = z.object({ object: z.object({ sha: z.string() }) });
const ENVIRONMENT = z.object({
  protection_rules: z
    .array(z.object({ type: z.string(), reviewers: z.array(z.unknown()).optional() }))
    .optional(),
});
const REVIEWS = z.array(
  z.object({
    state: z.string(),
    user: z.object({ login: z.string(), type: z.string() }),
    environments: z.array(z.object({ name: z.string().optional() })),
  }),
);

/** The account that caused the job's event. Its type is `Bot` for an app or another workflow. */
export interface Sender {
  readonly login?: string;
  readonly type?: string;
}

export function gitHubDeployment(
  repository: Api,
  env: NodeJS.ProcessEnv,
  sender: Sender | undefined,
): CiJob {
  const api = {
    ...repository,
    needs: "the job needs permissions actions: read and contents: read",
  };
  const { GITHUB_SHA: commit = "", GITHUB_RUN_ID: run = "" } = env;
  const branch = /^refs\/heads\/(.+)$/.exec(env["GITHUB_REF"] ?? "")?.[1];
  const isManual = env["GITHUB_EVENT_NAME"] === "workflow_dispatch" && sender?.type === "User";
  return {
    commit,
    branch,
    isManual,
    howToStart: `start the workflow by hand: Actions, ${env["GITHUB_WORKFLOW"] ?? "fleet"}, Run workflow, with the commit ${commit.slice(0, 12)}`,

    async headOf(name) {
      const path = `git/ref/heads/${name.split("/").map(encodeURIComponent).join("/")}`;
      return (await askFor(api, path, REFERENCE)).object.sha;
    },

    async confirmation(environment) {
      if (isManual) return `started by ${sender.login ?? "hand"}`;
      if (environment === undefined) return undefined;
      // The rule may have been removed since the preview, so only a recorded approval counts.
      const reviews = await askFor(api, `actions/runs/${run}/approvals`, REVIEWS);
      const approval = reviews.find(
        ({ state, user, environments }) =>
          state === "approved" &&
          user.type === "User" &&
          environments.some(({ name }) => name?.toLowerCase() === environment.toLowerCase()),
      );
      return approval && `approved by ${approval.user.login}`;
    },

    async hasReviewers(environment) {
      const path = `environments/${encodeURIComponent(environment)}`;
      try {
        const { protection_rules: rules = [] } = await askFor(api, path, ENVIRONMENT);
        return rules.some(
          ({ type, reviewers = [] }) => type === "required_reviewers" && reviewers.length > 0,
        );
      } catch (error) {
        // GitHub would create the missing environment without rules.
        if (error instanceof ForgeError && error.status === 404) return false;
        throw error;
      }
    },
  };
}
