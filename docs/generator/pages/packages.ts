/** Writes RingRift's packages into the page about jobs. */

import { RINGRIFT_PACKAGES } from "../../../components/ringrift/packages";
import { toYaml } from "../../../hosts/yamlText";

export function withPackages(page: string): string {
  const setting = toYaml({ "p2p:requirements": RINGRIFT_PACKAGES });
  return page.replace(
    /(<!-- packages -->\n)[\s\S]*?(\n<!-- end of packages -->)/,
    (_, start: string, end: string) => `${start}\n\`\`\`yaml\n${setting}\`\`\`\n${end}`,
  );
}
