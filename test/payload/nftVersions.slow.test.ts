/** Runs the firewall's rules and watcher on the nftables of three Debian releases. */

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { itUnless, NEEDS_LINUX, NEEDS_ROOT } from "../skip";
import { nftOfDebian } from "./otherPrograms";

describe.each([
  ["0.9.8", "bullseye"],
  ["1.0.6", "bookworm"],
  ["1.1.3", "trixie"],
])("nftables %s of Debian %s", (version, release) => {
  const obstacle = NEEDS_LINUX || NEEDS_ROOT;
  const folder = obstacle ? null : nftOfDebian(release);
  const reason = obstacle || (!folder && `apt cannot get the nftables of ${release}`);

  itUnless(reason)("loads our rules, and the watcher restores them", () => {
    expect(String(spawnSync(`${folder}/nft`, ["-v"]).stdout)).toContain(`v${version} `);
    const { stderr } = spawnSync("python3", ["-B", "nft_checks.py"], {
      cwd: join(__dirname, "agent"),
      env: { ...process.env, NFT: folder ?? "" },
    });
    expect(String(stderr)).toMatch(/\nOK\n$/);
  });
});
