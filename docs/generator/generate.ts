/**
 * Generates pages of the reference: inventory.md, its JSON Schema and findings.md from the schema, the rules and the status words, and
 * public.md from the commands, the settings and the declared outputs. From the settings it writes the `config:` section of
 * Pulumi.yaml, bin/settings.d.ts and the tables below `<!-- settings -->` or, for the keys of one mapping, `<!-- settings: NAME -->`.
 *
 * usage: npm run docs [-- --check]
 * Exit codes: 0 written or current, 1 not current (--check), 2 wrong usage.
 */

import { readFileSync, writeFileSync } from "node:fs";
import { format } from "prettier";
import { faultsPage } from "./pages/faults";
import { findingsPage } from "./pages/findings";
import { inventoryPage } from "./pages/inventory";
import { inventorySchema } from "./pages/inventorySchema";
import { metricsList } from "./pages/metrics";
import { outputLists, stackSchema } from "./pages/outputs";
import { withPackages } from "./pages/packages";
import { publicPage } from "./pages/public";
import { reasonsPage } from "./pages/reasons";
import { groupTable, settingsTable, withConfigSection } from "./pages/settings";
import { settingTypes } from "./pages/settingTypes";

/**
 * Path below the project's folder → its new text, made from the present one. npm and the tests start this script in
 * that folder.
 */
const FILES: Readonly<Record<string, (current: string) => string>> = {
  // Pulumi.yaml comes first, because docs/reference/public.md is generated from it.
  "Pulumi.yaml": withConfigSection,
  "bin/settings.d.ts": settingTypes,
  "docs/reference/settings.md": withTables,
  "docs/reference/standby.md": withTables,
  "docs/operate/jobs.md": withPackages,
  "docs/reference/inventory.md": inventoryPage,
  "docs/reference/inventory.schema.json": inventorySchema,
  "docs/reference/stack.schema.json": stackSchema,
  "components/fleet/state/outputLists.json": outputLists,
  "docs/reference/public.md": () => publicPage(),
  "docs/reference/findings.md": findingsPage,
  "docs/reference/metrics.txt": metricsList,
  "docs/troubleshoot/reasons.md": (page) => reasonsPage(page, ["policy", "red", "yellow"]),
  "docs/troubleshoot/problems.md": (page) => reasonsPage(page, ["green"]),
  "docs/troubleshoot/ringrift.md": faultsPage,
};

function withTables(page: string): string {
  return page.replace(
    /(<!-- settings(?:: (\w+))? -->\n)[\s\S]*?(\n<!-- end of settings -->)/g,
    (_, start: string, name: string | undefined, end: string) =>
      `${start}\n${name === undefined ? settingsTable() : groupTable(name)}\n${end}`,
  );
}

function readPage(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}

async function main(options: readonly string[]): Promise<number> {
  if (options.some((option) => option !== "--check")) {
    process.stderr.write("usage: npm run docs [-- --check]\n");
    return 2;
  }
  let stale = 0;
  for (const [file, render] of Object.entries(FILES)) {
    const current = readPage(file);
    const raw = render(current);
    const text = file.endsWith(".txt")
      ? raw
      : await format(raw, { filepath: file, printWidth: 100 });
    if (current === text) continue;
    stale += 1;
    if (options.includes("--check")) {
      process.stderr.write(`${file} is not current: run npm run docs\n`);
    } else {
      writeFileSync(file, text);
      process.stdout.write(`wrote ${file}\n`);
    }
  }
  return options.includes("--check") && stale > 0 ? 1 : 0;
}

main(process.argv.slice(2)).then(
  (code) => {
    process.exitCode = code;
  },
  (error: unknown) => {
    process.stderr.write(`${String(error)}\n`);
    process.exitCode = 1;
  },
);
