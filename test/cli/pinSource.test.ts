import { createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { mirrorSites, PinSource, type Sites } from "../../cli/shared/programPins/source";
import { sha256 } from "../../components/host/digest";
import { sumOf, Vendors } from "./vendorServer";

let vendors: Vendors;
let notes: string[];
const source = (sites: Sites = vendors.sites()) => new PinSource(sites, (note) => notes.push(note));
const newestOf = (repository: string) => vendors.releases[repository]![0]!;

beforeEach(async () => {
  vendors = await Vendors.start();
  notes = [];
});
afterEach(() => vendors.close());

it.each([
  ["tailscale", "1.102.2", "stable", "tailscale_1.102.2_ARCH.tgz"],
  ["cloudflared", "2026.10.0", "2026.10.0", "cloudflared-linux-ARCH"],
  ["prometheus", "3.13.7", "v3.13.7", "prometheus-3.13.7.linux-ARCH.tar.gz"],
  ["alertmanager", "0.35.1", "v0.35.1", "alertmanager-0.35.1.linux-ARCH.tar.gz"],
  ["nats", "2.12.2", "v2.12.2", "nats-server-v2.12.2-linux-ARCH.tar.gz"],
] as const)("finds %s %s and its checksums at the vendor", async (name, version, tag, file) => {
  expect(await source().newest(name)).toBe(version);
  expect(await source().checksums(name, version)).toEqual({
    x86_64: sumOf(tag, file.replace("ARCH", "amd64")),
    aarch64: sumOf(tag, file.replace("ARCH", "arm64")),
  });
  expect(notes).toEqual([]);
  await expect(source().checksums(name, "9.9.9")).rejects.toThrow("has no version 9.9.9");
});

describe("cloudflared's checksums", () => {
  const checksums = () => source().checksums("cloudflared", "2026.10.0");
  const x86 = sumOf("2026.10.0", "cloudflared-linux-amd64");

  it("come from the notes, from GitHub's digest, or from the file", async () => {
    vendors.hasDigests = false;
    expect((await checksums()).x86_64).toBe(x86);
    newestOf("cloudflare/cloudflared").body = "";
    vendors.hasDigests = true;
    expect([(await checksums()).x86_64, notes]).toEqual([x86, []]);
    vendors.hasDigests = false;
    expect((await checksums()).x86_64).toBe(x86);
    expect(notes[0]).toMatch(/has no published checksum/);
  });

  it("are refused if the notes and GitHub disagree", async () => {
    newestOf("cloudflare/cloudflared").body = `cloudflared-linux-amd64: ${"a".repeat(64)}`;
    await expect(checksums()).rejects.toThrow(/release notes have a{64} .* but GitHub has/);
  });

  it("are refused while a file is missing", async () => {
    newestOf("cloudflare/cloudflared").files.delete("cloudflared-linux-arm64");
    await expect(checksums()).rejects.toThrow("2026.10.0 has no file for aarch64");
  });
});

describe("GitHub's rate limit", () => {
  beforeEach(() => void (vendors.remaining = 0));

  it("is avoided where the web site has the answer, and explained otherwise", async () => {
    expect(await source().newest("alertmanager")).toBe("0.35.1");
    expect(notes).toEqual([expect.stringContaining("marked as latest")]);
    await expect(source().checksums("cloudflared", "2026.10.0")).rejects.toThrow(
      /rate limit is reached: wait \d+ min, or set GITHUB_TOKEN/,
    );
  });

  it("is raised by a token, which only the API gets", async () => {
    const withToken = source(vendors.sites("planted"));
    await withToken.checksums("nats", await withToken.newest("nats"));
    expect([notes, [...vendors.authorized]]).toEqual([[], ["api"]]);
  });
});

describe("a mirror that proxies GitHub", () => {
  const mirror = () => source(mirrorSites(vendors.url("github").replace("//", "//me:planted@")));

  it("gets its login, which no redirect passes on", async () => {
    await mirror().checksums("alertmanager", await mirror().newest("alertmanager"));
    expect([...vendors.authorized]).toEqual(["github"]);
  });

  it("has no web page taken for a program, and no login printed", async () => {
    newestOf("cloudflare/cloudflared").files.set("cloudflared-linux-amd64", "\n<html>Log in");
    await expect(mirror().checksums("cloudflared", "2026.10.0")).rejects.toThrow(
      /^http:\/\/127\S+ is empty or a web page/,
    );
  });
});

it("sends the token in an encrypted mirror's path, and prints it in no error", async () => {
  const server = createServer(({ url = "" }, response) =>
    response.writeHead(url.startsWith("/saffron-amber-orchard/") ? 500 : 400).end(),
  );
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const root = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const mirror = source(mirrorSites(`${root}/saffron-amber-orchard/`, true));
  try {
    await expect(mirror.checksums("nats", "2.12.2")).rejects.toThrow(
      /^http:\/\/[\d.:]+\/\*{4}\/nats-io\S+ answers 500/,
    );
  } finally {
    server.close().closeAllConnections();
  }
});

it("pins at a bucket, which answers 403 for every file that it lacks", async () => {
  const bucket = createServer(({ url = "" }, response) =>
    response.writeHead(url.endsWith("v2.12.2-linux-amd64.tar.gz") ? 200 : 403).end("archive"),
  );
  await new Promise<void>((resolve) => bucket.listen(0, "127.0.0.1", resolve));
  const mirror = source(mirrorSites(`http://127.0.0.1:${(bucket.address() as AddressInfo).port}`));
  try {
    expect(await mirror.checksums("nats", "2.12.2")).toEqual({ x86_64: sha256("archive") });
    await expect(mirror.checksums("nats", "2.12.1")).rejects.toThrow("amd64.tar.gz answers 403");
  } finally {
    bucket.close().closeAllConnections();
  }
});
