/** Runs the documented `pulumi` commands with the real CLI, in a project of `fleet init` whose host is not contacted. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { readSettings } from "../../components/fleet/settings/fleetSettings";
import { projectRoot } from "../../components/shared/projectRoot";
import { pathForRealCli } from "../../lab/engine/launch/plugins";
import { pulumiEnv } from "../../lab/fleet/program";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { run } from "../../lab/fleet/run";
import { fleet } from "../cli/run";
import { commandsToRun } from "../docs/commandsToRun";
import { documentedCommands } from "../docs/documentedCommands";

const PASSPHRASE = "passphrase of a test";
const CONFIG = "config";

/** In this order, because the first ones create the stack, and the last ones delete its resources. */
const PARTS: readonly string[] = [
  "login --local",
  "stack init",
  "up",
  "preview",
  "refresh",
  "cancel",
  "policy analyze",
  "stack output",
  "stack change-secrets-provider",
  "destroy",
];

/** Commands that cannot run here, and why. */
const NOT_RUN: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    ["login", "stack select acme/prod", "stack init --remote-config", "env run"].map((text) => [
      text,
      "needs an account with Pulumi Cloud",
    ]),
  ),
  ...Object.fromEntries(
    ["stack export --file state.json", "login s3://BUCKET", "stack import --file state.json"].map(
      (text) => [text, "needs a second backend: test/e2e/installed.soak.test.ts"],
    ),
  ),
  install: "downloads plugins, which tests may not",
  "up --plan FILE": "needs a saved plan: test/e2e/pulumiOptions.soak.test.ts",
  "stack import --stack prod --file SAVED": "needs a saved state: test/e2e/wayBack.test.ts",
  "stack rm --force": "would remove the stack that the other commands need",
  "state delete": "a sentence names it without the resource that it needs",
  "stack output startKeys --show-secrets": "needs a tailnet: test/e2e/provisioning.test.ts",
};

/** Arguments that a sentence leaves out, and answers to prompts. */
function completed(words: readonly string[]): readonly string[] {
  const [name = ""] = words;
  if (name === "policy") return [...words, "--policy-pack", "node_modules/p2p-fleet/policy"];
  const isAsked = ["up", "refresh", "cancel", "destroy"].includes(name);
  return isAsked && !words.includes("--yes") ? [...words, "--yes"] : words;
}

describe("the documented pulumi commands", () => {
  const folder = mkdtempSync(join(tmpdir(), "documented-"));
  let pulumi: string;

  beforeAll(async () => {
    pulumi = await ensurePulumi(silent);
    mkdirSync(join(folder, "state"));
    expect(fleet(["init", folder, "--yes"]).code).toBe(0);
    mkdirSync(join(folder, "node_modules"));
    const links = {
      "p2p-fleet": projectRoot(),
      "@pulumi": join(projectRoot(), "node_modules/@pulumi"),
    };
    for (const [name, target] of Object.entries(links))
      symlinkSync(target, join(folder, "node_modules", name));
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  /** @returns the error, if it fails */
  const faultOf = async (words: readonly string[], input: string): Promise<string[]> => {
    const ownFolder = join(projectRoot(), "lab", "bin");
    const environment = { ...process.env, PATH: `${ownFolder}:${process.env["PATH"] ?? ""}` };
    const places = { environment, folder: projectRoot(), ownFolder };
    const env = {
      ...pulumiEnv(folder, PASSPHRASE),
      PATH: pathForRealCli(places),
      // The CLI remembers there where it is logged in.
      ...(words[0] === "login" && { HOME: folder }),
    };
    const argv = [pulumi, ...words, "--non-interactive"];
    const { code, stdout, stderr } = await run(argv, { cwd: folder, env, input });
    return code === 0 ? [] : [`${words.join(" ")}: ${code}\n${stdout}\n${stderr}`];
  };

  it("are all run here, or have a reason why not", () => {
    const all = documentedCommands().filter(({ words }) => words[0] === "pulumi");
    expect(all.length).toBeGreaterThan(40);
    const left = all
      .map(({ words }) => words.slice(1).join(" "))
      .filter((text) => !Object.keys(NOT_RUN).includes(text))
      .filter((text) => ![...PARTS, CONFIG].some((part) => `${text} `.startsWith(`${part} `)));
    expect(left).toEqual([]);
  });

  it("create, read and delete a stack", async () => {
    const texts = PARTS.flatMap((part) => commandsToRun("pulumi", part))
      .map(([, ...words]) => words)
      .filter((words) => !Object.keys(NOT_RUN).includes(words.join(" ")))
      .map((words) => completed(words).join(" "));
    const found: string[] = [];
    for (const text of new Set(texts)) {
      found.push(...(await faultOf(text.split(" "), `${PASSPHRASE}\n${PASSPHRASE}\n`)));
      // The example's host has no pinned key, which counts as unreachable.
      if (text.startsWith("stack init"))
        found.push(
          ...(await faultOf(["config", "set", "--path", "p2p:policy.maxUnreachable", "100%"], "")),
          ...(await faultOf(["config", "set", "--secret", "p2p:identitySecret"], "i".repeat(64))),
        );
    }
    expect(found).toEqual([]);
  });

  it("change settings, which are valid", async () => {
    const names = { "p2p:<key>": "p2p:clusterToken", "<value>": "planted" };
    const commands = commandsToRun("pulumi", CONFIG, names).map(([, ...words]) => words);
    expect(commands.length).toBeGreaterThan(20);
    for (const words of commands)
      expect(await faultOf([...words, "--stack", "prod"], "planted")).toEqual([]);
    const settings = readFileSync(join(folder, "Pulumi.prod.yaml"), "utf8");
    const { config } = parse(settings) as { config: object };
    const ours = Object.keys(config).flatMap((key) => /^p2p:(.*)/.exec(key)?.[1] ?? []);
    expect(ours).toEqual(expect.arrayContaining(["clusterToken", "paths", "relay"]));
    expect(readSettings({ names: ours, get: () => undefined }).mistakes).toEqual([]);
  });
});
