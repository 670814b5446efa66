import { applicationsFor, limitWarnings } from "../../../../components/features/tunnels/limits";

const counts = (nodes: number, more = {}) => ({
  nodes,
  voters: 5,
  hasEntry: true,
  applications: applicationsFor(nodes + 1),
  serviceTokens: 1,
  guarded: ["g1.example.com"],
  toMake: nodes + 1,
  usage: null,
  ...more,
});

describe("limitWarnings", () => {
  it.each([0, 1, 45, 190])("are empty for %d nodes", (nodes) => {
    expect(limitWarnings(counts(nodes))).toEqual([]);
  });

  it("name the API's limit for 200 new tunnels, which the lab's API refuses", () => {
    expect(limitWarnings(counts(200))).toEqual([expect.stringContaining("1248 calls")]);
  });

  it("name the API's limit for 500 nodes", () => {
    expect(limitWarnings(counts(500, { toMake: 0 }))).toEqual([]);
    expect(limitWarnings(counts(500))).toEqual([
      "this run takes some 3108 calls, and Cloudflare allows 1200 in five minutes: add hosts in several runs, or expect this run to wait and a second one to be needed",
    ]);
  });

  it("name the account's limits as they come near, and when they are exceeded", () => {
    const calls = expect.stringContaining("calls") as string;
    expect(limitWarnings(counts(899, { applications: 0 }))).toEqual([
      "900 tunnels in an account, of the 1000 that Cloudflare allows",
      calls,
    ]);
    expect(limitWarnings(counts(1000, { applications: 501, serviceTokens: 51 }))).toEqual([
      "1001 tunnels in an account: Cloudflare allows 1000",
      "501 Access applications in an account: Cloudflare allows 500",
      "51 Access service tokens in an account: Cloudflare allows 50",
      calls,
    ]);
  });

  it("name the zone's quota of DNS records, which others use too", () => {
    const usage = { record_quota: 200, record_usage: 150 };
    expect(limitWarnings(counts(45, { usage }))).toEqual([
      "196 DNS records in the zone, of the 200 that Cloudflare allows",
    ]);
    expect(limitWarnings(counts(60, { usage }))).toEqual([
      "211 DNS records in the zone: Cloudflare allows 200",
    ]);
    expect(limitWarnings(counts(60, { usage, toMake: 0 }))).toEqual([]);
    expect(limitWarnings(counts(60, { usage: { ...usage, record_quota: null } }))).toEqual([]);
  });

  it("report a name that is too long for an Access application", () => {
    const [fits, tooLong] = [51, 52].map((length) => `${"g".repeat(length)}.example.com`);
    expect(limitWarnings(counts(2, { guarded: [fits, tooLong] }))).toEqual([
      `${tooLong} has 64 characters, and an Access application takes 63: choose a shorter one with p2p_url`,
    ]);
  });

  it("report too many connectors of the entry", () => {
    const text =
      "27 voters could serve the entry, and a tunnel takes 25 connectors: 2 of them do not";
    expect(limitWarnings(counts(45, { voters: 27 }))).toEqual([text]);
    expect(limitWarnings(counts(45, { voters: 27, hasEntry: false }))).toEqual([]);
  });
});
