/** The README's "Your own fleet", with the installed package and the real CLI. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MIRROR } from "../../lab/fleet/network";
import { TAILNET_URL } from "../../lab/fleet/tailnet";
import { read } from "../docs/pages";
import { onLab } from "../onLab";
import { installPackage } from "../package/installed";
import { linesOf } from "./reader";
import { TailnetLab } from "./tailnetLab";
import { HUBS, Tutorial } from "./tutorial";

jest.setTimeout(30 * 60_000);

onLab("the README", () => {
  const installation = mkdtempSync(join(tmpdir(), "installed-"));
  const tutorial = new Tutorial(HUBS, true);
  afterAll(async () => {
    await tutorial.down();
    rmSync(installation, { recursive: true });
  });

  it("leads from an inventory to a green fleet with tailnet and tunnels, and back", async () => {
    installPackage(installation);
    await tutorial.start(installation);
    const { fleet, reader } = tutorial;
    const { apiUrl = "", apiToken = "", accountId = "", zone = "" } = fleet.lab.cloudflare() ?? {};
    const [, inventory = ""] = /^```yaml\n([\s\S]*?)^```$/m.exec(read("README.md")) ?? [];
    const own = inventory.replaceAll("203.0.113.", "10.77.0.");
    writeFileSync(join(reader.project, "distributed_hosts.yaml"), own);
    Object.assign(reader.replacements, {
      "example.com --account ACCOUNT_ID": `${zone} --account ${accountId} --mirror ${MIRROR}`,
      "pulumi up --suppress-outputs": "pulumi up --suppress-outputs --yes",
    });
    // Without a terminal, nobody is asked for the credentials.
    Object.assign(reader.environment, {
      TAILSCALE_API_KEY: fleet.lab.tailnet()?.apiKey,
      TAILSCALE_BASE_URL: TAILNET_URL,
      CLOUDFLARE_API_TOKEN: apiToken,
      CLOUDFLARE_BASE_URL: apiUrl,
    });
    const lines = linesOf("README.md", "Your own fleet").filter((line) => !/^npm /.test(line));
    const afterInit = lines.findIndex((line) => line.includes("fleet init")) + 1;
    await reader.paste(...lines.slice(0, afterInit));
    reader.configure(["p2p:tailnet", "loginServer"], TAILNET_URL);
    reader.configure(["p2p:cloudflare", "protocol"], "http2");
    const printed = await reader.paste(...lines.slice(afterInit, -1));

    expect(new Set(printed.match(/Fleet: \w+/g))).toEqual(new Set(["Fleet: green"]));
    expect(JSON.parse((await reader.run(lines.at(-1) ?? "")).stdout)).toHaveLength(HUBS.length);
    const tailnet = new TailnetLab(fleet);
    expect(Object.keys(await tailnet.devices()).sort()).toEqual(HUBS);

    await reader.paste("npx fleet destroy --yes");
    expect(await tailnet.devices()).toEqual({});
    expect(readFileSync(join(reader.project, "Pulumi.prod.yaml"), "utf8")).toContain("absent");
  });
});
