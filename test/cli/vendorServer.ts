/** pkgs.tailscale.com, github.com, GitHub's API and its storage, each on a port of its own. */

import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { type AddressInfo } from "node:net";
import { Site } from "../../cli/shared/programPins/site";
import { type Sites } from "../../cli/shared/programPins/source";
import { sha256 } from "../../components/host/digest";

interface Release {
  readonly tag_name: string;
  readonly prerelease: boolean;
  readonly draft: boolean;
  body: string;
  readonly files: Map<string, string>;
}

type Handler = (url: URL, request: IncomingMessage, response: ServerResponse) => void;

/** The checksum of a file that this server makes up. */
export const sumOf = (tag: string, file: string): string => sha256(`${tag} ${file}`);

function release(tag: string, names: readonly string[], sums: string | null): Release {
  const files = new Map(names.map((name) => [name, `${tag} ${name}`]));
  if (sums) files.set(sums, names.map((name) => `${sumOf(tag, name)}  ${name}\n`).join(""));
  const lines = names.map((name) => `${name}: ${sumOf(tag, name)}\r\n`).join("");
  const body = sums ? "Changes" : `### SHA256 Checksums:\r\n\`\`\`\r\n${lines}\`\`\``;
  return { tag_name: tag, prerelease: tag.includes("-"), draft: false, body, files };
}

const forArchs = (name: (arch: string) => string[]) => ["arm", "amd64", "arm64"].flatMap(name);

const prometheus = (name: string, tags: readonly string[]) =>
  tags.map((tag) => {
    const files = forArchs((arch) => [`${name}-${tag.slice(1)}.linux-${arch}.tar.gz`]);
    return release(tag, files, "sha256sums.txt");
  });

function send(response: ServerResponse, body: unknown, status = body === undefined ? 404 : 200) {
  response.writeHead(status).end(typeof body === "string" ? body : JSON.stringify(body));
}

export class Vendors {
  /** Newest first by date, as the API lists them. */
  readonly releases: Record<string, Release[]> = {
    "prometheus/prometheus": prometheus("prometheus", ["v3.14.0-rc.0", "v3.5.9", "v3.13.7"]),
    "prometheus/alertmanager": prometheus("alertmanager", ["v0.35.1", "v0.9.1"]),
    "nats-io/nats-server": ["v2.12.3-RC.1", "v2.11.11", "v2.12.2"].map((tag) => {
      const name = (arch: string) => `nats-server-${tag}-linux-${arch}`;
      const files = forArchs((arch) => [`${name(arch)}.tar.gz.spdx.json`, `${name(arch)}.tar.gz`]);
      return release(tag, files, "SHA256SUMS");
    }),
    "cloudflare/cloudflared": ["2026.10.0", "2026.9.1"].map((tag) => {
      const names = (arch: string) => [`fips-linux-${arch}`, `linux-${arch}.deb`, `linux-${arch}`];
      return release(
        tag,
        forArchs(names).map((name) => `cloudflared-${name}`),
        null,
      );
    }),
  };
  /** Requests that the API still allows without a token. */
  remaining = 60;
  hasDigests = true;
  /** Sites that got an `Authorization` header. */
  readonly authorized = new Set<string>();
  readonly #servers: Server[] = [];
  readonly #urls: Record<string, string> = {};

  static async start(): Promise<Vendors> {
    const vendors = new Vendors();
    for (const name of ["tailscale", "github", "api", "storage"] as const) {
      const server = createServer((request, response) => {
        if (request.headers.authorization) vendors.authorized.add(name);
        vendors[name](new URL(request.url ?? "", "http://vendor"), request, response);
      });
      await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
      vendors.#servers.push(server);
      vendors.#urls[name] = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    }
    return vendors;
  }

  url(name: "tailscale" | "github" | "api"): string {
    return this.#urls[name] ?? "";
  }

  sites(token?: string): Sites {
    return {
      tailscale: new Site(this.url("tailscale")),
      github: new Site(this.url("github")),
      githubApi: new Site(this.url("api"), token),
    };
  }

  close(): void {
    for (const server of this.#servers) server.close().closeAllConnections();
  }

  private readonly tailscale: Handler = ({ pathname, searchParams }, _, response) => {
    // Platforms are released separately.
    if (pathname === "/stable/" && searchParams.get("mode") === "json")
      return send(response, { Version: "1.102.3", TarballsVersion: "1.102.2" });
    const file = /^\/stable\/(tailscale_1\.10[02]\.2_\w+\.tgz)\.sha256$/.exec(pathname)?.[1];
    send(response, file && sumOf("stable", file));
  };

  private readonly github: Handler = ({ pathname }, { headers }, response) => {
    const [, owner, repository, , kind, tag] = pathname.split("/");
    const redirect = (location: string) => void response.writeHead(302, { location }).end();
    if (kind === "download" && this.#file(pathname) !== undefined)
      return redirect(`${this.#urls["storage"]}${pathname}`);
    if (kind === "latest") {
      const latest = this.releases[`${owner}/${repository}`]?.find((one) => !one.prerelease);
      return redirect(`/${owner}/${repository}/releases/tag/${latest?.tag_name}`);
    }
    if (kind !== "tag") return send(response, undefined);
    send(response, headers.accept === "application/json" ? { tag_name: tag } : "<!DOCTYPE html>");
  };

  private readonly storage: Handler = ({ pathname }, _, response) =>
    send(response, this.#file(pathname));

  private readonly api: Handler = ({ pathname }, { headers }, response) => {
    if (!headers.authorization && this.remaining-- <= 0) {
      response.setHeader("x-ratelimit-remaining", "0");
      response.setHeader("x-ratelimit-reset", Math.floor(Date.now() / 1000) + 1800);
      return send(response, { message: "API rate limit exceeded" }, 403);
    }
    const [, , owner, repository, , , tag] = pathname.split("/");
    const all = this.releases[`${owner}/${repository}`]?.map(({ files, ...rest }) => ({
      ...rest,
      assets: [...files].map(([name, content]) => ({
        name,
        digest: this.hasDigests ? `sha256:${sha256(content)}` : null,
      })),
    }));
    send(response, tag === undefined ? all : all?.find((one) => one.tag_name === tag));
  };

  #file(path: string): string | undefined {
    const [, owner, repository, , , tag, file = ""] = path.split("/");
    const found = this.releases[`${owner}/${repository}`]?.find((one) => one.tag_name === tag);
    return found?.files.get(file);
  }
}
