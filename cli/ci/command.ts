/** `fleet ci` has the steps of a pipeline, so that the pipeline's YAML contains no logic. */

import { Command } from "commander";
import { notes } from "../shared/options/helpText";
import { applyLimit, limitOption, type LimitOptions } from "../shared/options/limitOption";
import { type GuardOptions } from "./guard";
import { type CheckOptions, type CiOptions, type PreviewOptions } from "./run";

const COMMANDS = {
  check: {
    description: "Show and check a pull request's changes without secrets, also a fork's.",
    notes: [
      "No host is contacted. The text is the job's summary on GitHub; --output writes it too.",
      "Exit codes: 0 no errors, 1 errors, or the change cannot be planned, 2 wrong usage.",
      "Example: fleet ci check --stack prod",
    ],
  },
  preview: {
    description: "Preview, and keep one comment in the pull request up to date.",
    notes: [
      "The comment has outcomes, old and new values, and no secret. It is also written when the preview fails.",
      "For a push, the job's summary lists what differs from the pull request that was merged.",
      "Exit codes: Pulumi's own; 1 also for a red fleet (unless --allow-red), or if the comment could not be written; 2 wrong usage.",
      "Example: fleet ci preview --stack prod -- --policy-pack node_modules/p2p-fleet/policy",
    ],
  },
  drift: {
    description: "Check for drift, and open, update or close one issue about it.",
    notes: [
      "Exit codes on GitHub and GitLab: 0 no drift, or the issue describes it; 1 the issue could not be written; 2 wrong usage. Elsewhere Pulumi's own: 7 drift.",
      "Example: fleet ci drift --stack prod",
    ],
  },
} as const;

const PREVIEW_ARGUMENTS = "after --: further arguments of `pulumi preview`";

export function ciCommand(): Command {
  const command = new Command("ci")
    .description("Report the results of previews in pull requests and issues.")
    .addHelpText(
      "after",
      notes(
        "In GitHub Actions preview, drift and guard need GITHUB_TOKEN, in GitLab's CI GITLAB_TOKEN. Elsewhere preview and drift print, and --output writes the Markdown for another command to send.",
        "Exit codes: the --help of each lists them.",
      ),
    );
  command.addCommand(
    described("check")
      .option("--base <ref>", "the commit to compare with (default: the pull request's base)")
      .option("--never-deployed", "the base was never deployed, so plan the stack as a new one")
      .action(async (options: CheckOptions) => {
        const { checkInCi } = await import("./run");
        process.exitCode = await checkInCi(options);
      }),
  );
  command.addCommand(
    described("preview")
      .argument("[args...]", PREVIEW_ARGUMENTS)
      .option("--allow-red", "exit with 0 for a red fleet, so that up may follow and repair it")
      .option("--environment <name>", "say whether this GitHub environment has required reviewers")
      .addOption(limitOption())
      .action(async (args: string[], options: PreviewOptions & LimitOptions) => {
        applyLimit(options);
        const { previewInCi } = await import("./run");
        process.exitCode = await previewInCi(args, options);
      }),
  );
  command.addCommand(
    described("drift")
      .argument("[args...]", PREVIEW_ARGUMENTS)
      .addOption(limitOption())
      .action(async (args: string[], options: CiOptions & LimitOptions) => {
        applyLimit(options);
        const { driftInCi } = await import("./run");
        process.exitCode = await driftInCi(args, options);
      }),
  );
  return command.addCommand(guardCommand());
}

function guardCommand(): Command {
  return new Command("guard")
    .description("Refuse to deploy unless a person has confirmed, and the commit is the head.")
    .option("--environment <name>", "an approval for this GitHub environment confirms the run")
    .option("--commit <sha>", "refuse any other commit; may be abbreviated or empty")
    .addHelpText(
      "after",
      notes(
        "Run it directly before fleet up --yes. A start by hand is a confirmation too. If GitHub or GitLab cannot be asked, it refuses.",
        "Exit codes: 0 go on, 1 refused, 2 wrong usage.",
        "Example: fleet ci guard --environment fleet",
      ),
    )
    .action(async (options: GuardOptions) => {
      const { guardInCi } = await import("./guard");
      process.exitCode = await guardInCi(options);
    });
}

function described(name: keyof typeof COMMANDS): Command {
  return new Command(name)
    .description(COMMANDS[name].description)
    .requiredOption("-s, --stack <name>", "the stack")
    .option("-o, --output <file>", "write the Markdown to a file too")
    .addHelpText("after", notes(...COMMANDS[name].notes));
}
