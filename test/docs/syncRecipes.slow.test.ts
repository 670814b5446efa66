/** Runs the recipes of docs/operate/rentals.md as printed, with stand-ins for the providers' clients. */

import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ProviderName } from "../../hosts/providers";
import { ACCOUNT, inventory, machine, pageOf } from "../cli/providerMock";
import { root } from "../cli/run";

const page = readFileSync(join(root, "docs/operate/rentals.md"), "utf8");
const blocks = [...page.matchAll(/^```bash\n([^]*?)^```$/gm)].map(([, text = ""]) => text);
const folder = mkdtempSync(join(tmpdir(), "fleet-recipes-"));
afterAll(() => rmSync(folder, { recursive: true }));

interface Client {
  readonly name: string;
  /** An argument → the list that a call with it prints. */
  readonly lists: Readonly<Record<string, object>>;
  /** Without it the client prints only the first page. */
  readonly needs?: string;
  /** Its exit code after an error. */
  readonly failure: number;
  readonly scopes?: readonly string[];
}

const one = (provider: ProviderName, n: number, place?: string, kind?: string) =>
  pageOf(provider, [machine(provider, n, place)], 1, Infinity, kind);

/** An earlier `sync --write` has given the machines of one account the same label. */
const LABELS = ["team", "team", "team"];

const CLIENTS: readonly (readonly [ProviderName, Client])[] = [
  [
    "aws",
    {
      name: "aws",
      lists: { "us-east-1": one("aws", 1), "eu-west-1": one("aws", 2, "eu-west-1") },
      failure: 254,
      scopes: ["us-east-1", "eu-west-1", "us-east-1"].map((region) => `${ACCOUNT}/${region}`),
    },
  ],
  [
    "nebius",
    {
      name: "nebius",
      lists: {
        "project-e00a": one("nebius", 1, "project-e00a"),
        "project-e00b": one("nebius", 2, "project-e00b"),
      },
      needs: "--all",
      failure: 1,
      scopes: ["project-e00a", "project-e00b", "project-e00a"],
    },
  ],
  [
    "vultr",
    {
      name: "vultr-cli",
      lists: { instance: one("vultr", 1), "bare-metal": one("vultr", 2, "", "bare_metals") },
      failure: 1,
      scopes: LABELS,
    },
  ],
  [
    "vast",
    {
      name: "vastai",
      lists: { instances: [1, 2].map((n) => machine("vast", n)) },
      failure: 0,
      scopes: LABELS,
    },
  ],
];

/** @param failing the argument whose call fails */
function runRecipe(provider: ProviderName, client: Client, failing = "nothing") {
  const cases = Object.entries(client.lists).map(
    ([word, list]) => `*" ${word} "*) echo '${JSON.stringify(list)}';;`,
  );
  const programs = {
    [client.name]: `case " $* " in *" ${client.needs ?? "$1"} "*) ;; *) echo '{"next_page_token":"x"}'; exit;; esac
case " $* " in *" ${failing} "*) echo refused >&2; exit ${client.failure};; ${cases.join(" ")} *) exit 9;; esac`,
    fleet: `exec "${process.execPath}" "${join(root, "bin/fleet.js")}" "$@" --file f.yaml`,
  };
  mkdirSync(join(folder, "bin"), { recursive: true });
  for (const [name, text] of Object.entries(programs))
    writeFileSync(join(folder, "bin", name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  const before = inventory(provider, [1, 2, 3], (n) => client.scopes?.[n - 1]);
  writeFileSync(join(folder, "f.yaml"), before);
  const recipes = blocks.filter((text) => text.includes(`fleet sync ${provider} --from`));
  expect(recipes).toHaveLength(1);
  const { status } = spawnSync("bash", ["-c", recipes.join("")], {
    cwd: folder,
    env: { PATH: `${join(folder, "bin")}:${process.env["PATH"]}` },
  });
  const after = readFileSync(join(folder, "f.yaml"), "utf8");
  return { status, isChanged: after !== before, gone: after.match(/status: terminated/g)?.length };
}

describe.each(CLIENTS)("the recipe for %s", (provider, client) => {
  it("marks the one host that is gone", () => {
    expect(runRecipe(provider, client)).toMatchObject({ status: 0, gone: 1 });
  });

  it.each(Object.keys(client.lists))(
    "fails, and changes nothing, if the call for %s fails",
    (word) => {
      const { status, isChanged } = runRecipe(provider, client, word);
      expect(status).not.toBe(0);
      expect(isChanged).toBe(false);
    },
  );
});
