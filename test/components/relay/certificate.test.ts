import { X509Certificate } from "node:crypto";
import { CERTIFICATE_NAME } from "../../../components/relay/certificate";
import { certificateOf, loginAt, passwordAt } from "../../../components/relay/logins";

it("creates the same certificate in every run, and a different one for each relay and secret", () => {
  const { certificate, key } = certificateOf("a secret", "h1");
  expect(certificateOf("a secret", "h1")).toEqual({ certificate, key });
  for (const other of [certificateOf("a secret", "h2"), certificateOf("another", "h1")])
    expect(other.certificate).not.toBe(certificate);
  const parsed = new X509Certificate(certificate);
  expect(parsed.verify(parsed.publicKey)).toBe(true);
  expect([parsed.checkHost(CERTIFICATE_NAME), parsed.ca]).toEqual([CERTIFICATE_NAME, false]);
});

it("gives each node its own password at each relay", () => {
  const all = ["h1", "h2"].flatMap((relay) =>
    ["a", "b"].map((node) => passwordAt("a secret", relay, node)),
  );
  expect(new Set(all).size).toBe(4);
  expect(loginAt("nats", "a secret", "h1", "a", "203.0.113.5:8776").url).toBe(
    `tls://a:${all[0]}@203.0.113.5:8776`,
  );
});
