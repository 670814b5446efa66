/** Adds a terminal and the ssh client to the stand-ins of the team's walk. Import this before any module of the product. */

import "../walk/releases/team/standIns";
import type * as cli from "../../../cli/main";
import { type runSsh } from "../../../cli/shared/remote/sshClient";

type Shell = (host: string, command: string) => { code: number; output: string };

let shell: Shell;

export function standInForShell(given: Shell): void {
  shell = given;
}

// While a command runs, the process has the streams of test/cli/inProcess.ts.
jest.mock("../../../cli/main", () => ({
  main(...given: Parameters<typeof cli.main>) {
    Object.assign(process.stdout, { isTTY: true, columns: 100 });
    Object.assign(process.stderr, { write: process.stdout.write.bind(process.stdout) });
    return jest.requireActual<typeof cli>("../../../cli/main").main(...given);
  },
}));

jest.mock("../../../cli/shared/remote/sshClient", () => ({
  runSsh(...[{ name }, command = ""]: Parameters<typeof runSsh>) {
    const { code, output } = shell(name, command);
    process.stdout.write(output);
    return Promise.resolve(code);
  },
}));
