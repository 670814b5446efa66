import { type Command } from "commander";
import { checkCommand } from "../../cli/check";
import { ciCommand } from "../../cli/ci/command";
import { completionCommand } from "../../cli/completion/command";
import { convergeCommand } from "../../cli/converge";
import { doctorCommand } from "../../cli/doctor/command";
import { enableCommand } from "../../cli/enable/command";
import { execCommand } from "../../cli/exec";
import { importCommand } from "../../cli/import/command";
import { initCommand } from "../../cli/init/command";
import { labCommand } from "../../cli/lab/command";
import { logsCommand } from "../../cli/logs";
import { drainCommand, restartCommand, rollbackCommand } from "../../cli/operate/command";
import { orphansCommand } from "../../cli/orphans/command";
import { outputsCommand } from "../../cli/outputs";
import { pinCommand } from "../../cli/pin/command";
import { planCommand } from "../../cli/plan";
import { secretsCommand } from "../../cli/secrets/command";
import { sshCommand } from "../../cli/ssh";
import { statusCommand } from "../../cli/status/command";
import { syncCommand } from "../../cli/sync/command";
import { trustCommand } from "../../cli/trust/command";
import { upgradeCommand } from "../../cli/upgrade/command";
import { whyCommand } from "../../cli/why/command";

const TOP = [
  initCommand(),
  secretsCommand(),
  enableCommand(),
  checkCommand(),
  doctorCommand(),
  planCommand(),
  convergeCommand("preview"),
  convergeCommand("up"),
  statusCommand(),
  whyCommand(),
  rollbackCommand(),
  restartCommand(),
  drainCommand(),
  sshCommand(),
  logsCommand(),
  execCommand(),
  outputsCommand(),
  trustCommand(),
  pinCommand(),
  syncCommand(),
  orphansCommand(),
  importCommand(),
  upgradeCommand(),
  completionCommand(),
  ciCommand(),
  labCommand(),
];

const withAll = (command: Command): Command[] => [command, ...command.commands.flatMap(withAll)];

function helpOf(command: Command): string {
  let text = "";
  const writeOut = (part: string) => void (text += part);
  command.configureOutput({ writeOut, getOutHelpWidth: () => 80 }).outputHelp();
  return text;
}

describe("the help of every command", () => {
  const all = TOP.flatMap(withAll).map((command): [string, string] => [
    command.name(),
    helpOf(command),
  ]);

  it.each(all)("%s is no wider than 80 columns", (_, text) => {
    expect(text.split("\n").filter((line) => line.length > 80)).toEqual([]);
  });

  it("ends with the exit codes", () => {
    // `sync` has a single command, whose help lists the exit codes.
    for (const command of TOP.filter((one) => one.name() !== "sync"))
      expect(helpOf(command)).toMatch(/\nExit codes:[ \n]/);
  });

  it("lists the lab's faults", () => {
    const [, text] = all.find(([name]) => name === "break") ?? [];
    expect(text).toContain(`
Faults:
  daemon-killed          kill -9 the owner of the daemon's port, once
  daemon-missing-module  remove psutil from every Python environment and kill
                         the daemon: a crash loop
`);
  });
});
