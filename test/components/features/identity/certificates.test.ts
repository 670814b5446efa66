import { X509Certificate } from "node:crypto";
import {
  authorityOf,
  nodeCertificate,
} from "../../../../components/features/identity/certificates";
import { whyUnusableSecret } from "../../../../components/features/identity/keys";

const SECRET = "a".repeat(32);
const NODE = { name: "w1", number: 7, hostKey: "ssh-ed25519 AAAA", generation: 1 };

async function certificateOf(changes: Partial<typeof NODE> = {}, secret = SECRET) {
  return nodeCertificate(await authorityOf(secret), { ...NODE, ...changes });
}

it("issues a certificate that the root has signed, for the node's number", async () => {
  const { root } = await authorityOf(SECRET);
  const issued = await certificateOf();
  const own = new X509Certificate(issued.certificate);
  const authority = new X509Certificate(root.certificate);
  expect([own.checkIssued(authority), own.verify(authority.publicKey)]).toEqual([true, true]);
  expect([own.subjectAltName, own.ca]).toEqual(["DNS:n7.node.p2p.internal", false]);
  expect(own.checkPrivateKey(issued.key)).toBe(true);
  expect(own.fingerprint256.replaceAll(":", "").toLowerCase()).toBe(issued.fingerprint);
});

// Other bytes, for example from a new version of the library, would give every fleet new certificates.
it("makes the same bytes in every version", async () => {
  expect((await certificateOf()).fingerprint).toBe(
    "c409faa8870040e679989391e3409de7d5ca3897dc1663048d1f8f6d45194e84",
  );
});

it("gives another key to another name, machine, generation or secret", async () => {
  const all = await Promise.all([
    certificateOf(),
    certificateOf({ name: "w2" }),
    certificateOf({ hostKey: `ssh-rsa ${"B".repeat(3000)}` }),
    certificateOf({ generation: 2 }),
    certificateOf({}, "b".repeat(32)),
  ]);
  expect(new Set(all.map(({ keyPem }) => keyPem)).size).toBe(all.length);
});

it("ignores the comment of the host key", async () => {
  const commented = await certificateOf({ hostKey: `${NODE.hostKey} root@w1` });
  expect(commented.fingerprint).toBe((await certificateOf()).fingerprint);
});

it.each([
  [" \n", /blank/],
  ["short", /fewer than 32/],
  [`${SECRET}\nshort`, /fewer than 32/],
  [`${SECRET}1\n${SECRET}2\n${SECRET}3`, /more than two lines/],
])("refuses the secret %j", (secret, why) => {
  expect(whyUnusableSecret(secret)).toMatch(why);
});
