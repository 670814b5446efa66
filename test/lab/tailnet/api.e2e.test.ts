import { checkTailscale } from "../../../cli/doctor/apis";
import { unwrap, type ValueMap } from "../../../lab/engine/wire";
import { onLab } from "../../onLab";
import { failure, type ProviderUnderTest } from "../providers/client";
import { FakeEngine } from "../providers/fakeEngine";
import { acl, dns, key, start } from "../providers/tailscale/provider";
import { API_KEY, TailnetLoopback } from "./loopback";

// The provider and the lab's API were both written from the published API specification; this checks that they agree.

// The first run fills the cache, including a compiler.
jest.setTimeout(1_200_000);

const policy = (tags: readonly string[], comment = "ours"): string => `{
  // ${comment}
  "tagOwners": {${tags.map((tag) => `"${tag}": ["autogroup:admin"]`).join(", ")}},
  "grants": [{"src": ["${tags[0]}"], "dst": ["${tags[0]}"], "ip": ["tcp:8770"]}],
  "tests": [{"src": "${tags[0]}", "accept": ["${tags[0]}:8770"], "deny": ["${tags[0]}:22"]}],
}
`;

onLab("the provider on the lab's API", () => {
  let tailnet: TailnetLoopback;
  let engine: FakeEngine;
  let provider: ProviderUnderTest;

  beforeAll(async () => {
    tailnet = await TailnetLoopback.start();
    engine = await FakeEngine.start();
    provider = await start(engine, { apiKey: API_KEY, baseUrl: tailnet.url });
  });

  afterAll(async () => {
    await provider?.stop();
    engine?.stop();
    await (tailnet as TailnetLoopback | undefined)?.close();
  });

  it.each([
    [{ apiKey: API_KEY }, "the API key is accepted"],
    [{ apiKey: "tskey-api-other" }, "refuses the credentials (401)"],
    [{ oauthClientId: "writer" }, "has the scopes auth_keys, devices:core, policy_file"],
    [{ oauthClientId: "id" }, "lack the scopes devices:core, policy_file"],
    [{ oauthClientId: "reader" }, "lack the scopes auth_keys, devices:core, policy_file"],
  ])("lets fleet doctor judge %j", async (login, message) => {
    const secret = "apiKey" in login ? {} : { oauthClientSecret: "s" };
    const given = Object.entries({ ...login, ...secret, baseUrl: tailnet.url });
    const config = new Map(given.map(([name, value]) => [`tailscale:${name}`, String(value)]));
    const check = await checkTailscale({ dns: null, policy: { manage: true } }, config, {});
    expect(check.message).toContain(message);
  });

  it("writes a policy once, and then only replaces its own", async () => {
    const text = policy(["tag:a", "tag:b"]);
    const { id, outputs } = await provider.create(acl, { acl: text });
    expect(outputs).toEqual({ acl: text });
    expect((await failure(provider.create(acl, { acl: text }))).details).toMatch(
      /^Overwrite Protected: /,
    );
    const found = await provider.read(acl, id, outputs, { acl: text });
    expect(found.outputs).toEqual({ acl: text });
    const next = policy(["tag:a", "tag:b"], "and theirs");
    await provider.update(acl, id, outputs, { acl: text }, { acl: next });
    const { result } = await provider.invoke("tailscale:index/getAcl:getAcl", {});
    expect(result["hujson"]).toBe(next);
  });

  it("reports failing tests of the policy, and keeps the existing one", async () => {
    const text = policy(["tag:a", "tag:b"]).replace(
      '"deny": ["tag:a:22"]',
      '"deny": ["tag:a:8770"]',
    );
    expect((await failure(provider.update(acl, "x", {}, {}, { acl: text }))).details).toBe(
      'Failed to update ACL: test(s) failed\n  tag:a: address "tag:a:8770": want: Drop, got: Accept (400)',
    );
    const { result } = await provider.invoke("tailscale:index/getAcl:getAcl", {});
    expect(result["hujson"]).toBe(policy(["tag:a", "tag:b"], "and theirs"));
  });

  it("creates a key, detects its revocation, and deletes it without an error", async () => {
    const inputs = { tags: ["tag:a"], expiry: 600, reusable: true, description: "of a test" };
    const { id, outputs } = await provider.create(key, inputs);
    expect(unwrap(outputs["key"]!)).toMatch(new RegExp(`^tskey-auth-${id}-`));
    const plain = { ...outputs, key: unwrap(outputs["key"]!) };
    expect((await provider.read(key, id, plain, inputs)).outputs).toEqual(outputs);
    expect((await provider.diff(key, id, plain, inputs, inputs)).detailed).toEqual({});
    await provider.delete(key, id, plain);
    const revoked = await provider.read(key, id, plain, inputs);
    expect(revoked.outputs["invalid"]).toBe(true);
    const state = { ...revoked.outputs, key: plain.key } as ValueMap;
    expect((await provider.diff(key, id, state, inputs, inputs)).detailed).toEqual({
      invalid: "update-replace",
    });
    await provider.delete(key, id, plain);
  });

  it("is refused a tag without an owner", async () => {
    expect((await failure(provider.create(key, { tags: ["tag:none"] }))).details).toBe(
      "Failed to create key: Error creating tailnet key: requested tags [tag:none] are invalid or not permitted (400)",
    );
  });

  it("reads back the DNS settings that it wrote", async () => {
    const wish = {
      magicDns: true,
      nameservers: [{ address: "192.0.2.1" }],
      searchPaths: ["example.com"],
    };
    const { id, outputs } = await provider.create(dns("DnsConfiguration"), wish);
    expect((await provider.read(dns("DnsConfiguration"), id, outputs, wish)).outputs).toEqual({
      magicDns: true,
      overrideLocalDns: false,
      nameservers: [{ address: "192.0.2.1", useWithExitNode: false }],
      searchPaths: ["example.com"],
      splitDns: [],
    });
    await provider.delete(dns("DnsConfiguration"), id, outputs);
    const preferences = await provider.read(dns("DnsPreferences"), "x", {}, {});
    expect(preferences.outputs).toEqual({ magicDns: false });
  });

  it("works with an OAuth client, within its scopes and tags", async () => {
    const config = { oauthClientId: "id", oauthClientSecret: "s", baseUrl: tailnet.url };
    const other = await start(engine, config);
    const { outputs } = await other.create(key, { tags: ["tag:a"] });
    expect(outputs["userId"]).toBe("");
    expect((await failure(other.create(key, { tags: ["tag:b"] }))).details).toMatch(
      /requested tags \[tag:b\] are invalid or not permitted \(400\)$/,
    );
    expect((await failure(other.update(acl, "x", {}, {}, { acl: "{}" }))).details).toBe(
      "Failed to update ACL: calling actor does not have enough permissions to perform this function (403)",
    );
    await other.stop();
  });

  it("is refused with another key", async () => {
    const stranger = await start(engine, { apiKey: "tskey-api-2", baseUrl: tailnet.url });
    expect((await failure(stranger.create(key, {}))).details).toBe(
      "Failed to create key: Error creating tailnet key: API token invalid (401)",
    );
    await stranger.stop();
  });
});
