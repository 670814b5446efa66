/** Says how a project of the user's own reaches the lab's tailnet and Cloudflare in place of the real ones. */

import { writeFileSync } from "node:fs";
import { shellWord } from "../../hosts/shellWord";
import { cloudflareSettings } from "../../lab/fleet/cloudflare";
import { type LabDirectory } from "../../lab/fleet/labDirectory";
import { LAB_ADDRESS } from "../../lab/fleet/network";
import { tailnetSettings } from "../../lab/fleet/tailnet";

/** Writes the credentials into a file of the lab, and returns the hint. It is empty for a lab without services. */
export function servicesHint(directory: LabDirectory): string {
  const [tailnet, cloudflare] = [tailnetSettings(directory), cloudflareSettings(directory)];
  const settings = Object.entries({ ...tailnet.config, ...cloudflare.config }).map(
    ([key, value]) => `  ${key}: ${JSON.stringify(value)}\n`,
  );
  if (settings.length === 0) return "";
  const exports = Object.entries({ ...tailnet.env, ...cloudflare.env, NO_PROXY: LAB_ADDRESS }).map(
    ([name, value]) => `export ${name}=${shellWord(value)}\n`,
  );
  const file = directory.file("credentials.sh");
  writeFileSync(file, exports.join(""), { mode: 0o600 });
  return `For a project of your own, run \`. ${file}\` in the lab's shell. In place of \`fleet pin\`, add these settings to your stack:\n${settings.join("")}`;
}
