/** Text arrives as it was written. Each medium's function is checked against a program that reads that medium. */

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Parser } from "commonmark";
import { parse as parseDiscord } from "discord-markdown-parser";
import * as fc from "fast-check";
import stringWidth from "string-width";
import { parse as parseYaml } from "yaml";
import { renderOutputs } from "../../cli/outputs/command";
import { discordText, slackText } from "../../cli/repair/chatText";
import { renderSshFiles } from "../../cli/shared/remote/sshConfig";
import { type StackOutputs } from "../../cli/shared/stack/outputs";
import { renderTable } from "../../cli/shared/terminal/table";
import { renderHosts } from "../../cli/sync/newHosts";
import { clip, wrap } from "../../components/shared/columns";
import { escapeHtml } from "../../components/shared/html";
import { fenced, inline } from "../../components/shared/markdownText";
import { clean } from "../../components/shared/untrusted";
import { toYaml } from "../../hosts/yamlText";
import { RUN } from "../hosts/support/arbitrary";
import { anyText, visibleText } from "../hosts/support/userTexts";

const check = <T>(values: fc.Arbitrary<T>, expectation: (value: T) => void): Promise<void> =>
  fc.assert(fc.property(values, expectation), { seed: RUN.seed, numRuns: 500 });

/** The guards change some texts on purpose; test/components/shared/untrusted.test.ts has those. */
const line = visibleText
  .map((text) => text.trim())
  .filter((text) => text !== "" && !/##\[|<\{%|:\/\/.*@/.test(text));
const withoutSpaces = (text: string): string => text.replace(/\s/g, "");

/** Returns the kinds of nodes that CommonMark's reference parser finds, and the text that they show. */
function readMarkdown(markdown: string) {
  const walker = new Parser().parse(markdown).walker();
  const kinds = new Set<string>();
  let text = "";
  for (let step = walker.next(); step; step = walker.next()) {
    kinds.add(step.node.type);
    text += step.node.literal ?? "";
  }
  return { kinds: [...kinds].slice(1).join(), text };
}

describe("on a terminal", () => {
  const inWidth = fc.tuple(line, fc.integer({ min: 26, max: 60 }));

  it("a text loses its colours and links as a whole, and nothing else", async () => {
    const code = fc.constantFrom("[31m", "[38;2;1;2;3m", "[?25l", "(B", "]8;;file:///a\u001b\\");
    await check(fc.tuple(line, code), ([text, one]) =>
      expect(clean([...text].join(`\u001b${one}`))).toBe(text),
    );
    await check(anyText, (text) => expect(clean(text)).not.toMatch(/(?![\n\t])\p{Cc}/u));
  });

  it.each<[string, (text: string, width: number) => string[]]>([
    ["a paragraph", (text, width) => wrap(text, width, "    ", "  ")],
    ["a table", (text, width) => renderTable([["", text]], width).split("\n")],
  ])("%s has the whole text, within its width", (_, render) =>
    check(inWidth, ([text, width]) => {
      const lines = render(text, width);
      expect(withoutSpaces(lines.join(""))).toBe(withoutSpaces(text));
      expect(lines.filter((one) => stringWidth(one) > width)).toEqual([]);
      expect(render(text, 9999).join().trim()).toBe(text);
    }),
  );

  it("a cut is marked, fits, and divides no character", () =>
    check(inWidth, ([text, width]) => {
      const cut = clip(text, width);
      expect(cut).toBe(stringWidth(text) <= width ? text : `${text.slice(0, cut.length - 1)}…`);
      expect(stringWidth(cut)).toBeLessThanOrEqual(width);
      expect(cut).not.toMatch(/\p{Cs}|\u200d…/u);
    }));
});

it("Markdown shows a text as one paragraph without markup, or as one block", () =>
  check(line, (text) => {
    const shown = readMarkdown(inline(text));
    expect(shown.kinds).toMatch(/^paragraph,(text|code)$/);
    expect(shown.text).toBe(text);
    const block = readMarkdown(fenced(text).join("\n"));
    expect([block.kinds, block.text.trim()]).toEqual(["code_block", text]);
  }));

it.each([
  ["the page", escapeHtml, /[<>"']/],
  ["Slack", slackText, /[<>]/],
])("%s gets no tag, and shows the text once its entities are decoded", (_, write, active) =>
  check(line, (text) => {
    expect(write(text)).not.toMatch(active);
    expect(write(text).replace(/&#?\w+;/g, (entity) => readMarkdown(entity).text)).toBe(text);
  }),
);

it("Discord finds nothing but text", () =>
  check(line, (text) => {
    const nodes = parseDiscord(discordText(text), "extended");
    expect(nodes.filter(({ type }) => type !== "text" && type !== "twemoji")).toEqual([]);
    expect(nodes.map(({ content, name }) => String(content ?? name)).join("")).toBe(text);
    // The parser does not know Discord's lists.
    expect(discordText(text)).not.toMatch(/^(-|\d+\.) /);
  }));

describe("YAML", () => {
  // test/hosts/pyyaml.slow.test.ts asks the daemon's reader.
  it.each(["1.1", "1.2"] as const)("%s reads every text back", (version) =>
    check(anyText, (text) => {
      const value = { [text]: [text], value: text };
      expect(parseYaml(toYaml(value), { version })).toEqual(value);
    }),
  );

  it.each(["4090_1", "no"])("keeps the name %s in the outputs and in new entries", (name) => {
    const outputs = { p2pDiscovery: { nodes: { [name]: {} } } } as unknown as StackOutputs;
    expect(renderOutputs(outputs, "p2p-discovery")).toContain(`"${name}":`);
    expect(renderHosts(new Map([[name, { gpu: name }]]))).toBe(
      `  "${name}":\n    gpu: "${name}"\n`,
    );
  });
});

it.each(['/keys/a"b', "/keys/it's #1", "/keys/a\\b\\", '/keys/\\"\\\\'])(
  "ssh reads the path %s from its configuration",
  (keyPath) => {
    const folder = mkdtempSync(join(tmpdir(), "ssh-config-"));
    const host = { host: "127.0.0.1", port: 22, user: "root", keyPath, hostKey: null, jump: null };
    try {
      writeFileSync(join(folder, "config"), renderSshFiles("h1", host, "/known").config);
      // -G prints the configuration, and connects to nothing.
      const read = execFileSync("ssh", ["-TGF", join(folder, "config"), "h1"]).toString();
      expect(read.split("\n")).toContain(`identityfile ${keyPath}`);
    } finally {
      rmSync(folder, { recursive: true });
    }
  },
);
