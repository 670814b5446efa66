import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener, type Server } from "node:http";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { downloadPulumi } from "../../../lab/fleet/pulumiDownload";
import { run } from "../../../lab/fleet/run";

// Not covered: the official site, which a local server replaces.

const VERSION = "v3.280.0";
/** A short version of the site's install script: copies a CLI to the requested folder. */
const INSTALL = `#!/bin/sh
while [ $# -gt 0 ]; do
  case $1 in --install-root) root=$2 ;; --version) version=$2 ;; esac
  shift
done
mkdir -p "$root/bin"
printf '#!/bin/sh\\necho v%s\\n' "$version" > "$root/bin/pulumi"
chmod 755 "$root/bin/pulumi"
`;
/** Redirects requests for get.pulumi.com to the local server, and rejects all others. */
const REDIRECT = `const real = globalThis.fetch;
globalThis.fetch = (url, options) => {
  const { hostname, pathname } = new URL(url);
  if (hostname !== "get.pulumi.com") throw new Error("not in this test: " + url);
  return real(process.env.TEST_SITE + pathname, options);
};
`;

const folder = mkdtempSync(join(tmpdir(), "pulumi-download-"));
const environment = { ...process.env };
let server: Server | undefined;

afterEach(() => {
  server?.closeAllConnections();
  server?.close();
  server = undefined;
  process.env = { ...environment };
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function serve(answer: RequestListener): Promise<string> {
  const made = createServer(answer);
  server = made;
  await new Promise<void>((resolve) => made.listen(0, "127.0.0.1", resolve));
  return `http://127.0.0.1:${(made.address() as AddressInfo).port}`;
}

async function download(site: string, patience?: number): Promise<[string | null, string[]]> {
  process.env["PULUMI_HOME"] = join(folder, "home");
  const steps: string[] = [];
  const progress = { step: (text: string) => void steps.push(text), detail: () => undefined };
  return [await downloadPulumi({ version: VERSION, progress, site, patience }), steps];
}

describe("downloadPulumi", () => {
  it("has the official package download the CLI when the site answers", async () => {
    const site = await serve((_, response) => response.end(INSTALL));
    writeFileSync(join(folder, "redirect.js"), REDIRECT);
    process.env["NODE_OPTIONS"] = `--require ${join(folder, "redirect.js")}`;
    process.env["TEST_SITE"] = site;
    const [cli, steps] = await download(site);
    expect([cli, steps]).toEqual([
      join(folder, "home", "versions", "3.280.0", "bin", "pulumi"),
      ["Pulumi CLI v3.280.0: downloading"],
    ]);
    expect((await run([cli ?? "", "version"])).stdout).toBe("v3.280.0\n");
  });

  it("gives the reason in one line: the site refuses", async () => {
    const site = await serve((_, response) => response.writeHead(403).end());
    expect(await download(site)).toEqual([
      null,
      [`Pulumi CLI v3.280.0: cannot be downloaded (${site} answers with 403), so it is built`],
    ]);
  });

  it("gives the reason in one line: the site does not answer", async () => {
    const site = await serve(() => undefined);
    expect(await download(site, 100)).toEqual([
      null,
      [
        `Pulumi CLI v3.280.0: cannot be downloaded (${site}: no answer within 0.1 s), so it is built`,
      ],
    ]);
  });
});
