import { nextNonce } from "../../../components/fleet/common/nonce";

const resource = (name: string, outputs: Record<string, unknown>) => ({
  [`urn:pulumi:s::p::t:i:T::${name}`]: { type: "t:i:T", outputs },
});

describe("nextNonce", () => {
  it("depends neither on the order of the state nor on what a refresh may change", () => {
    const command = resource("h1-prepare", { stdin: "1" });
    expect(nextNonce({ ...command, ...resource("key", { invalid: false }) })).toBe(
      nextNonce({ ...resource("key", { invalid: true }), ...command }),
    );
  });

  it.each([
    ["a command", (nonce: string) => resource("h1-prepare", { stdin: nonce })],
    ["the policy", (nonce: string) => resource("policy", { acl: nonce })],
    ["a key", (nonce: string) => resource("key", { description: nonce })],
    ["the DNS settings", (nonce: string) => resource(`dns-${nonce}`, {})],
  ])("is new each time that only %s was written", (_, stateWith) => {
    const nonces = [nextNonce({})];
    for (let run = 0; run < 5; run++) nonces.push(nextNonce(stateWith(nonces.at(-1) ?? "")));
    expect(new Set(nonces).size).toBe(6);
    expect(nonces.join("")).toMatch(/^\d+$/);
  });
});
