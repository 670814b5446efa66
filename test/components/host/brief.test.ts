import { tailnetPart } from "../../../components/features/tailnet/part";
import { briefOf } from "../../../components/host/brief";
import { sha256, shortened } from "../../../components/host/digest";
import { renderAbsent, renderActivate, renderPrepare } from "../../../components/host/render";
import { planOf } from "./plans";

const sources = (count: number) => Array.from({ length: count }, (_, one) => `192.0.2.${one}`);
const firewallTo = (ipv4: readonly string[]) => ({
  ports: [8770],
  interfaces: ["lo"],
  ipv6: ["2001:db8::1"],
  ipv4,
});
const options = { inventory: null, clusterToken: null };
const tool = {
  version: "1.102.2",
  mirror: null,
  sha256: { x86_64: "a".repeat(64), aarch64: "b".repeat(64) },
};

/** @returns the input, and the spec that is staged under its digest */
function read(whole: Parameters<typeof briefOf>[0]) {
  const { spec, details } = briefOf(whole);
  const text = details?.text ?? "";
  expect(spec).toMatchObject({ details: shortened(sha256(text)) });
  return { spec, staged: JSON.parse(text) as unknown };
}

describe("the input of a host's command", () => {
  it("has the options of one run, which are not staged", () => {
    const lasting = renderActivate(planOf(), options);
    const ofRun = {
      soakSeconds: 60,
      drainSeconds: 0,
      endJobs: false,
      operator: "ada",
      runStart: "2026-01-02T03:04:05.000Z",
    };
    const { spec, staged } = read({ ...lasting, ...ofRun });
    expect(spec).toEqual({ ...briefOf(lasting).spec, ...ofRun });
    expect(staged).toEqual(lasting);
  });

  it("is the whole spec where nothing is to stay there", () => {
    expect(briefOf(renderAbsent("h1"))).toEqual({ spec: renderAbsent("h1"), details: null });
  });

  it("has the digests of files in place of their texts, and no secret", () => {
    const whole = renderActivate(planOf(), options);
    const { spec, staged } = read(whole);
    expect(staged).toEqual(whole);
    expect(JSON.stringify(spec)).not.toMatch(/\[Service\]|P2P_PORT=/);
    expect(spec).toMatchObject({ release: { launch: whole.release.launch } });
    const file = { path: "/etc/x", content: "planted", digest: "d", owner: "root" };
    const secrets = read({ node: "h1", files: [file] });
    expect(secrets.staged).toEqual({ node: "h1", files: [file] });
    expect(JSON.stringify(secrets.spec)).not.toContain("planted");
  });

  it("has no long list of addresses, but its ranges, for rules that look for open ones", () => {
    const ipv4 = ["0.0.0.0/0", ...sources(200)];
    const firewall = { ...firewallTo(ipv4), reserved: [{ port: 8766, ipv4, ipv6: [] }] };
    const { spec, staged } = read(renderPrepare(planOf(), { ...options, firewall }));
    expect(spec).toMatchObject({
      firewall: {
        ports: [8770],
        ipv4: ["0.0.0.0/0"],
        ipv6: [],
        more: 201,
        reserved: [{ port: 8766, ipv4: ["0.0.0.0/0"], ipv6: [], more: 200 }],
      },
    });
    expect(staged).toMatchObject({ firewall });
  });

  it("names tools and services, whose sources and units are staged", () => {
    const parts = [tailnetPart(planOf(), undefined, tool)];
    const whole = renderPrepare(planOf(), { ...options, parts });
    const { spec, staged } = read(whole);
    expect(staged).toEqual(whole);
    expect(spec).toMatchObject({
      tools: [
        { name: "tailscale", version: "1.102.2" },
        { name: "tailscaled", version: "1.102.2" },
      ],
      services: [
        {
          name: "tailscaled",
          argv: whole.services[0]?.argv.slice(1),
          digest: whole.services[0]?.digest,
        },
      ],
    });
    expect(JSON.stringify(spec)).not.toMatch(/https:|\[Service\]/);
  });
});
