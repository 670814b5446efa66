import { X509Certificate } from "node:crypto";
import { CERTIFICATE_NAME } from "../../../../components/features/relay/certificate";
import { certificateOf, loginAt, passwordAt } from "../../../../components/features/relay/logins";
import { sha256 } from "../../../../components/host/digest";

it("creates the certificate that released versions have put on hosts", async () => {
  const { certificate } = await certificateOf("a secret", "h1");
  expect(sha256(certificate)).toBe(
    "ab351a517d6e6bf725b2c43d381209ce00a4f4eae93e7e09821c21ca42ca9835",
  );
  const parsed = new X509Certificate(certificate);
  expect(parsed.verify(parsed.publicKey)).toBe(true);
  expect([parsed.checkHost(CERTIFICATE_NAME), parsed.ca]).toEqual([CERTIFICATE_NAME, false]);
});

it("creates a different one for each relay and secret", async () => {
  const all = await Promise.all([
    certificateOf("a secret", "h1"),
    certificateOf("a secret", "h2"),
    certificateOf("another", "h1"),
  ]);
  expect(new Set(all.map(({ certificate }) => certificate)).size).toBe(3);
});

it("gives each node its own password at each relay, and a new one with a new key", async () => {
  const all = ["h1", "h2"].flatMap((relay) =>
    ["a", "b"].map((node) => passwordAt("a secret", relay, node)),
  );
  expect(new Set([...all, passwordAt("a secret", "h1", "a", 2)]).size).toBe(5);
  const user = { node: "a", password: all[0]! };
  const login = loginAt("nats", user, "203.0.113.5:8776", await certificateOf("a secret", "h1"));
  expect(login.url).toBe(`tls://a:${all[0]}@203.0.113.5:8776`);
});
