/** `fleet ci`: the steps of a pipeline, so that its YAML contains no logic. */

import { Command } from "commander";
import { type CiOptions } from "./run";
import { notes } from "../helpText";

const COMMANDS = {
  check: {
    description: "Check and plan, for a pull request without secrets, such as a fork's.",
    notes: [
      "No host is contacted. The text is the job's summary on GitHub; --output writes it too.",
      "Exit codes: 0 no errors, 1 errors, 2 wrong usage.",
      "Example: fleet ci check --stack prod",
    ],
  },
  preview: {
    description: "Preview, and keep one comment in the pull request up to date.",
    notes: [
      "The comment has outcomes, old and new values, and no secret. It is also written when the preview fails.",
      "For a push, the job's summary lists what differs from the pull request that was merged.",
      "Exit codes: Pulumi's own; 1 also for a red fleet, or if the comment could not be written; 2 wrong usage.",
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

export function ciCommand(): Command {
  const command = new Command("ci")
    .description("Report the results of previews in pull requests and issues.")
    .addHelpText(
      "after",
      notes(
        "In GitHub Actions preview and drift need GITHUB_TOKEN, in GitLab's CI GITLAB_TOKEN. Elsewhere they print, and --output writes the Markdown for another command to send.",
        "Exit codes: the --help of each lists them.",
      ),
    );
  command.addCommand(
    described("check").action(async (options: CiOptions) => {
      const { checkInCi } = await import("./run");
      process.exitCode = await checkInCi(options);
    }),
  );
  for (const name of ["preview", "drift"] as const)
    command.addCommand(
      described(name)
        .argument("[args...]", "after --: further arguments of `pulumi preview`")
        .action(async (args: string[], options: CiOptions) => {
          const { previewInCi, driftInCi } = await import("./run");
          process.exitCode = await (name === "preview" ? previewInCi : driftInCi)(args, options);
        }),
    );
  return command;
}

function described(name: keyof typeof COMMANDS): Command {
  return new Command(name)
    .description(COMMANDS[name].description)
    .requiredOption("-s, --stack <name>", "the stack")
    .option("-o, --output <file>", "write the Markdown to a file too")
    .addHelpText("after", notes(...COMMANDS[name].notes));
}
