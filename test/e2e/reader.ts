/** A reader of the docs, who pastes a page's commands into a shell, with a new home folder and a lab's hosts. */

import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseDocument } from "yaml";
import { projectRoot } from "../../components/shared/projectRoot";
import { type Lab } from "../../lab/fleet/lab";
import { labEngine } from "../../lab/fleet/labEngine";
import { CHEAP_NODE, withCheapSecrets } from "./cheapRuns";

/** The lines of the code blocks below the heading that starts with these words. */
export function linesOf(page: string, heading: string): string[] {
  const text = readFileSync(join(projectRoot(), page), "utf8");
  const section = text.split("\n## ").find((part) => part.startsWith(heading));
  if (section === undefined) throw new Error(`${page} has no section ${heading}`);
  return [...section.matchAll(/^```bash\n([\s\S]*?)^```$/gm)].flatMap(([, block = ""]) =>
    block.trimEnd().split("\n"),
  );
}

/** Commands that ask a question, for which they need a terminal. */
const ASKS = /\bfleet (trust|enable|up|deploy|restart|rollback|sync .*--enable)\b/;

export class Reader {
  readonly project: string;
  /** Text of the page → what this reader writes instead. */
  readonly replacements: Record<string, string> = {
    // For `--local`, Pulumi ignores HOME and would use the real user's stacks.
    "login --local": "login file://$HOME",
    "s3://BUCKET": "file://$HOME/bucket",
  };
  /** Variables that the reader has exported. */
  readonly environment: Record<string, string> = {};
  /** Name of a secret → what is typed at its prompt. */
  readonly secrets: Record<string, string> = {};

  /**
   * @param home an empty folder
   * @param installation a folder in which the package is installed
   */
  constructor(
    private readonly lab: Lab,
    readonly home: string,
    installation: string,
  ) {
    this.project = join(home, "my-fleet");
    for (const name of ["my-fleet", ".ssh", "bin", "bucket"])
      mkdirSync(join(home, name), { recursive: true });
    cpSync(lab.directory.operatorKey(), join(home, ".ssh", "id_ed25519"));
    symlinkSync(join(installation, "node_modules"), join(this.project, "node_modules"));
    const manifest = { dependencies: { "p2p-fleet": "git+https://example.com/p2p-fleet.git" } };
    writeFileSync(join(this.project, "package.json"), JSON.stringify(manifest));
    // npx itself would only add half a second to each command.
    this.program("npx", 'shift; exec node node_modules/p2p-fleet/bin/fleet.js "$@"');
  }

  /** Puts a shell script on the reader's PATH. */
  program(name: string, script: string): void {
    writeFileSync(join(this.home, "bin", name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }

  /** Gives the reader's new stacks the tests' Vault in place of a passphrase. The tutorial's reader keeps the passphrase. */
  useVault(): void {
    this.program("pulumi", withCheapSecrets(labEngine(this.lab.directory).pulumi));
    this.environment["VAULT_SERVER_URL"] = process.env["VAULT_SERVER_URL"] ?? "";
  }

  /** @returns what the commands printed @throws Error at the first one that fails */
  async paste(...lines: readonly string[]): Promise<string> {
    let said = "";
    for (const line of lines) {
      const { code, stdout, stderr } = await this.run(line);
      said += stdout + stderr;
      // `why` ends with 1 for a node without work, and the lab's nodes see the load of this machine.
      const isGood = code === 0 || (code === 1 && line.includes("fleet why"));
      if (!isGood) throw new Error(`${line}: ${code}\n${stdout}\n${stderr}`);
    }
    return said;
  }

  run(line: string): ReturnType<Lab["exec"]> {
    const own = Object.entries(this.replacements).reduce(
      (text, [shown, value]) => text.replaceAll(shown, value),
      line.replace(/ +#.*/, ""),
    );
    const { pulumi, env } = labEngine(this.lab.directory);
    return this.lab.exec(["bash", "-o", "pipefail", "-c", ASKS.test(own) ? `${own} --yes` : own], {
      cwd: this.project,
      input: this.secrets[own.split(" ").at(-1) ?? ""] ?? "",
      env: {
        HOME: this.home,
        USER: "root",
        PULUMI_HOME: join(this.home, ".pulumi"),
        PATH: [join(this.home, "bin"), dirname(pulumi), env["PATH"]].join(":"),
        ...CHEAP_NODE,
        GOGC: process.env["GOGC"],
        NO_COLOR: "1",
        PULUMI_CONFIG_PASSPHRASE: "passphrase of a test",
        PULUMI_SKIP_UPDATE_CHECK: "true",
        PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
        ...this.environment,
      },
    });
  }

  /** Sets what only a lab needs, such as the addresses of its services. */
  configure(key: readonly string[], value: unknown): void {
    const file = join(this.project, "Pulumi.prod.yaml");
    const document = parseDocument(readFileSync(file, "utf8"));
    document.setIn(["config", ...key], document.createNode(value));
    writeFileSync(file, document.toString({ lineWidth: 0 }));
  }
}
