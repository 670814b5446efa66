import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runChecked } from "../fleet/run";
import { CONNECTOR_SERVER_NAME } from "./names";

const DAYS = "30";

/** Elliptic-curve keys are the fastest to generate. No passphrase. */
const KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];

/** Paths of a lab's certificates. */
export function certificateFiles(folder: string) {
  const of = (name: string): { key: string; cert: string } => ({
    key: join(folder, `${name}.key`),
    cert: join(folder, `${name}.pem`),
  });
  return { ca: of("ca"), edge: of("edge"), connectors: of("connectors") };
}

/**
 * Creates a certificate authority and two certificates: the edge's, for the zone and one level below it like Universal
 * SSL, and the one that connectors expect.
 * @throws LabError when openssl fails
 */
export async function makeCertificates(folder: string, zone: string): Promise<void> {
  const files = certificateFiles(folder);
  const request = async (subject: string, out: { key: string; cert: string }, more: string[]) =>
    runChecked(`openssl: ${subject}`, [
      "openssl",
      "req",
      "-x509",
      ...KEY,
      "-days",
      DAYS,
      "-subj",
      `/CN=${subject}`,
      "-keyout",
      out.key,
      "-out",
      out.cert,
      ...more,
    ]);
  await request("fleet lab CA", files.ca, [
    "-addext",
    "basicConstraints=critical,CA:TRUE",
    "-addext",
    "keyUsage=critical,keyCertSign,cRLSign",
  ]);
  const signed = (names: string[]): string[] => [
    "-CA",
    files.ca.cert,
    "-CAkey",
    files.ca.key,
    "-addext",
    "basicConstraints=critical,CA:FALSE",
    "-addext",
    `subjectAltName=${names.map((name) => `DNS:${name}`).join(",")}`,
  ];
  await Promise.all([
    request(zone, files.edge, signed([zone, `*.${zone}`])),
    request(CONNECTOR_SERVER_NAME, files.connectors, signed([CONNECTOR_SERVER_NAME])),
  ]);
}

/** The name of a certificate in OpenSSL's folder of trusted ones. */
export async function subjectHash(certificate: string): Promise<string> {
  const argv = ["openssl", "x509", "-noout", "-subject_hash", "-in", certificate];
  return (await runChecked("openssl: subject hash", argv)).trim();
}

/** Whether the edge's certificate covers a name: the zone, or one label below it. */
export function isCovered(name: string, zone: string): boolean {
  const label = name.toLowerCase().endsWith(`.${zone}`) ? name.slice(0, -zone.length - 1) : "";
  return name.toLowerCase() === zone || (label !== "" && !label.includes("."));
}

export function readPair(files: { key: string; cert: string }): { key: string; cert: string } {
  return { key: readFileSync(files.key, "utf8"), cert: readFileSync(files.cert, "utf8") };
}
