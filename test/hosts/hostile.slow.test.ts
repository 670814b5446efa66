/** Malicious input is a finding or plain data, and never reaches a terminal unescaped. */

import { execFileSync } from "node:child_process";
import { loadInventory } from "../../hosts/inventory";
import { MAX_BYTES } from "../../hosts/limits";
import { renderNodeConf } from "../../hosts/plan/nodeConf";
import { HOST_SCHEMA } from "../../hosts/schema";
import { HOSTILE } from "./support/arbitrary";
import { faultsOf } from "./support/check";

const BASE = {
  ssh_host: "192.0.2.1",
  p2p_enabled: "true",
  ringrift_path: "/opt/ringrift/ai-service",
};

/** JSON is YAML where control characters and line separators are written as escapes. */
const yaml = (value: unknown): string =>
  JSON.stringify(value).replace(
    /[\u007f-\u009f\u2028\u2029]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
const withHost = (name: string, body: Record<string, unknown>): string =>
  `hosts:\n  ? ${yaml(name)}\n  : ${yaml(body)}\n`;

describe("hostile texts", () => {
  it.each(Object.keys(HOST_SCHEMA))("in %s are findings or plain data", (key) => {
    for (const text of HOSTILE) {
      const file = withHost("gpu-1", { ...BASE, [key]: text });
      const result = loadInventory(file, "hosts.yaml");
      expect(faultsOf(file, result)).toEqual([]);
      const host = result.plan?.hosts.get("gpu-1");
      const about = result.findings.filter(({ path }) => path === `hosts.gpu-1.${key}`);
      // Refused with a finding at the key, or deployed or skipped with the text as data.
      if (host?.action === "refused")
        expect(about.map(({ severity }) => severity)).toContain("error");
    }
  });

  it.each(HOSTILE)("as a host's name reject it: %j", (name) => {
    const file = withHost(name, BASE);
    const result = loadInventory(file, "hosts.yaml");
    expect(faultsOf(file, result)).toEqual([]);
    expect(result.plan?.hosts.get(name)?.action).toBe("refused");
    expect(result.findings.map(({ code }) => code)).toContain("host-name");
  });

  it.each(HOSTILE)("as a voter, a reference and unknown keys are findings: %j", (text) => {
    const json = yaml(text);
    const file = `p2p_voters: [${json}]\nsync_routing: {priority_hosts: [${json}]}\n? ${json}\n: 1\n${withHost("gpu-1", { ...BASE, [text]: 1 })}`;
    const result = loadInventory(file, "hosts.yaml");
    expect(faultsOf(file, result)).toEqual([]);
    expect(result.plan?.hosts.get("gpu-1")?.action).toBe("deploy");
  });

  it("reach no shell through node.conf", () => {
    const values = Object.fromEntries(
      HOSTILE.filter((text) => !/[\0\n\r\ud800]/.test(text)).map((text, i) => [`V${i}`, text]),
    );
    const script = `${renderNodeConf(values)}printf '%s\\n' ${Object.keys(values)
      .map((name) => `"$${name}"`)
      .join(" ")}`;
    const shown = execFileSync("sh", ["-c", script], { encoding: "utf8" });
    expect(shown).toBe(`${Object.values(values).join("\n")}\n`);
  });

  it.each(["a\nb", "a\rb", "a\0b"])("with a line break are rejected in node.conf: %j", (text) => {
    expect(() => renderNodeConf({ A: text })).toThrow(
      new RangeError("the value of A has a line break"),
    );
  });
});

describe("names of JavaScript properties", () => {
  it.each(["constructor", "toString", "hasOwnProperty", "valueOf"])(
    "%s is a valid host",
    (name) => {
      const plan = loadInventory(withHost(name, BASE), "hosts.yaml").plan;
      expect([...(plan?.hosts.values() ?? [])].map((host) => [host.name, host.action])).toEqual([
        [name, "deploy"],
      ]);
    },
  );

  it("__proto__ is rejected as a host, and harmless as a key", () => {
    const text = `hosts:\n  __proto__: {ssh_host: 192.0.2.1, p2p_enabled: true}\n  gpu-1:\n    __proto__: {p2p_enabled: true}\n    constructor: x\n    ssh_host: 192.0.2.2\n`;
    const { plan, findings } = loadInventory(text, "hosts.yaml");
    expect([...(plan?.hosts.values() ?? [])].map((host) => [host.name, host.action])).toEqual([
      ["__proto__", "refused"],
      ["gpu-1", "skip"],
    ]);
    expect(findings.filter(({ code }) => code === "unknown-key").map(({ path }) => path)).toEqual([
      "hosts.gpu-1.__proto__",
      "hosts.gpu-1.constructor",
    ]);
    expect(Object.prototype).not.toHaveProperty("p2p_enabled");
  });

  it("__proto__ merges as a key like any other", () => {
    const text = `base: &b {__proto__: {p2p_enabled: true}}\nhosts:\n  gpu-1:\n    <<: *b\n    ssh_host: 192.0.2.2\n`;
    const { plan } = loadInventory(text, "hosts.yaml");
    expect(plan?.hosts.get("gpu-1")).toMatchObject({
      action: "skip",
      reason: "p2p_enabled is not set",
    });
  });
});

describe("messages for YAML errors", () => {
  const messagesOf = (text: string) =>
    loadInventory(text, "hosts.yaml").findings.map(({ line, message }) => [line, message]);

  it("name a second document", () => {
    expect(messagesOf("hosts: {}\n---\nhosts: {}\n")).toEqual([
      [2, "a second document begins here (---); an inventory is a single document"],
    ]);
  });

  it("name a control character, which the daemon rejects everywhere", () => {
    expect(messagesOf("hosts: {}\n# \u0007\n")).toEqual([
      [2, 'a control character ("\\u0007") is here, and the daemon cannot read a file with one'],
    ]);
  });

  it("report one error per position", () => {
    expect(messagesOf('hosts: {a: {ssh_host: "192.0.2.1\n')).toEqual([
      [1, 'the quote " is not closed'],
    ]);
  });
});

describe("sizes", () => {
  it("keeps a note of a million characters out of the finding", () => {
    const text = `hosts:\n  gpu-1:\n    ssh_host: 192.0.2.1\n    note: "${"x".repeat(990_000)}"\n`;
    const { findings } = loadInventory(text, "hosts.yaml");
    const note = findings.filter(({ path }) => path === "hosts.gpu-1.note");
    expect(note.map(({ code, message }) => [code, message])).toEqual([
      ["invalid-value", "expected a text of at most 65536 characters, got 990000 characters"],
    ]);
  });

  it("keeps a name of a million characters out of the finding", () => {
    const text = `hosts:\n  ? "${"x".repeat(990_000)}"\n  : {}\n`;
    const { findings } = loadInventory(text, "hosts.yaml");
    for (const { path, message, hint } of findings)
      expect(`${path}${message}${hint}`.length).toBeLessThan(500);
  });

  it("does not parse more than 5 MB", () => {
    // The text is invalid YAML, so parsing it would add findings.
    const { findings, plan } = loadInventory("[".repeat(MAX_BYTES + 1), "hosts.yaml");
    expect(plan).toBeUndefined();
    expect(findings.map(({ code, message }) => [code, message])).toEqual([
      ["file-too-large", "the file has more than 5000000 bytes"],
    ]);
  });
});
