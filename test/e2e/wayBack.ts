/** What the tests of the way back share: its documented commands, and an npm that needs no registry. */

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";

/** Installs the folder that package.json names as the package; the project has its dependencies already. */
const NPM = `#!/bin/sh -e
case "$*" in "install --save-exact @pulumi/pulumi@"*) exit ;; esac
[ "$1" = ci ] || sed -i 's|"p2p-fleet": *"[^"]*"|"p2p-fleet": "file:'"$2"'"|' package.json
cp package.json package-lock.json
source=$(sed -n 's|.*"p2p-fleet": *"file:\\([^"]*\\)".*|\\1|p' package.json)
rm -rf node_modules/p2p-fleet
cp -a "$source" node_modules/p2p-fleet
`;

/** Nobody is there to confirm an up. */
const NPX = `#!/bin/sh
shift
[ "$1" != up ] || set -- "$@" --yes --skip-preview
exec node node_modules/p2p-fleet/bin/fleet.js "$@"
`;

/** Writes `npm`, `npx` and `pulumi` into a new folder, for the start of PATH. */
export function writePrograms(folder: string): string {
  mkdirSync(folder);
  const programs = { npm: NPM, npx: NPX, pulumi: '#!/bin/sh\nexec "$FLEET_PULUMI" "$@"\n' };
  for (const [name, text] of Object.entries(programs))
    writeFileSync(join(folder, name), text, { mode: 0o755 });
  return folder;
}

/**
 * The lines of docs/operate/upgrade.md.
 * @param upgrade what `fleet upgrade` has printed
 */
export function wayBack(upgrade: string): string[] {
  const page = readFileSync(join(projectRoot(), "docs", "operate", "upgrade.md"), "utf8");
  const [, block] = /## Going back\n[^]*?```bash\n([^`]+)\n```/.exec(page) ?? [];
  const [saved] = /saved-states\/\S+\.json/.exec(upgrade) ?? [];
  if (block === undefined || saved === undefined) throw new Error(`no way back after: ${upgrade}`);
  return block.replace("COMMIT", "HEAD").replace("SAVED", saved).split("\n");
}

export const COMMIT_ALL =
  "git init -q && git add -A && git -c user.name=t -c user.email=t@example.com commit -qm fleet";
