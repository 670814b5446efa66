/** The most common YAML mistakes: each gives one finding, at its line, with the correction. */

import { loadInventory } from "../../hosts/inventory";

const LINES = [
  "p2p_voters: [hub]",
  "hosts:",
  "  hub:",
  "    ssh_host: 192.0.2.1",
  "    ssh_port: 22",
  "    note: rack 4",
  "    p2p_enabled: true",
  "  gpu-1:",
  "    ssh_host: 192.0.2.2",
];

/** Line number, the replacement for that line, and the finding: line, message, hint. */
const SLIPS: readonly (readonly [number, string, number, string, string | null])[] = [
  [5, "    ssh_port:22", 5, "there is no space after the colon", "write ssh_port: 22"],
  [5, "    ssh_port 22", 5, "there is no colon after the key", "write ssh_port: 22"],
  [5, "    ssh_port = 22", 5, "a colon and a space belong after the key", "write ssh_port: 22"],
  [3, "  hub", 3, "there is no colon after the name", "write hub:"],
  [
    1,
    'p2p_voters: ["hub" "gpu-1"]',
    1,
    "a comma is missing between two values in brackets",
    "write a comma after each of them",
  ],
  [1, "p2p_voters: [hub,,]", 1, "there is no value before this comma", "delete the comma"],
  [
    6,
    "    note: [x] rack",
    6,
    "there is more text after the closing bracket",
    'write note: "[x] rack"',
  ],
  [
    6,
    "    - rack 4",
    6,
    "a list item is among keys",
    "remove the dash, or put the key of the list above it",
  ],
  [6, "    // rack 4", 6, "this is not a YAML comment", "begin a comment with #"],
  [
    6,
    '    note: "4"#x',
    6,
    "a comment begins here without a space before it",
    "write a space before the #",
  ],
  [
    6,
    "    note: {{ rack }}",
    6,
    "a mapping or a list cannot be a key",
    "put a text with brackets in quotes, and fill in a template's {{ }}",
  ],
  [
    6,
    "    rack? 4",
    6,
    "from here on the text is not valid YAML",
    'write "key: value" on a line of its own, and any other text in quotes',
  ],
  [
    6,
    "    note: Berlin: rack 4",
    6,
    "the value has a colon and a space in it",
    'write note: "Berlin: rack 4"',
  ],
  [
    5,
    "     ssh_port: 22",
    5,
    "the line is indented by 5 spaces, the lines above by 4, 2, 0",
    "indent it by 4, or remove the value of the key above it",
  ],
  [
    5,
    "   ssh_port: 22",
    5,
    "the line is indented by 3 spaces, the lines above by 4, 2, 0",
    "indent all keys of one mapping alike",
  ],
  [
    5,
    "\tssh_port: 22",
    5,
    "the line begins with a tab; only spaces can indent",
    "replace every tab with spaces",
  ],
  [
    5,
    "    ssh_port: 22\t# moved",
    5,
    "there is a tab here, and the daemon accepts tabs only in quotes",
    "replace every tab with spaces",
  ],
  [
    5,
    "    ssh_port:\u00a022",
    5,
    "there is a no-break space here (U+00A0), which YAML reads as text",
    "replace it with an ordinary space",
  ],
  [1, "```yaml", 1, "there is a Markdown code fence here", "delete the lines that begin with ```"],
  [
    5,
    "<<<<<<< HEAD",
    5,
    "a merge conflict is not resolved",
    "keep one of the two versions, and delete the lines with <<<<<<<, ======= and >>>>>>>",
  ],
  [1, "p2p_voters: [hub", 1, "the [ is not closed", "write ]"],
  [1, "p2p_voters: [hub]]", 1, "this closing bracket has no opening one", "delete it"],
  [6, '    note: "rack 4', 6, 'the quote " is not closed', 'end the text with "'],
  [
    6,
    "    note: 'Tom's rack'",
    6,
    "there is more text after the closing quote",
    "put all of the value in quotes; a single quote inside single quotes is written twice",
  ],
  [6, "    note: @berlin", 6, 'a value cannot begin with "@"', 'write note: "@berlin"'],
  [6, "    note: > 4 racks", 6, 'a value cannot begin with ">"', 'write note: "> 4 racks"'],
  [
    6,
    "    note: !urgent",
    6,
    'the daemon cannot read the tag "!urgent"',
    'put a text that begins with "!" in quotes; remove any other tag',
  ],
  [
    6,
    "    note: *urgent*",
    6,
    'the alias "*urgent*" has no anchor before it',
    'put a text that begins with "*" in quotes',
  ],
  [
    6,
    '    note: "C:\\data"',
    6,
    "this backslash in double quotes does not begin a valid escape",
    "use single quotes, or write \\\\ for a backslash",
  ],
  [
    6,
    "    note: 2026-02-30",
    6,
    'the daemon cannot read "2026-02-30" without quotes here',
    'write "2026-02-30", in quotes',
  ],
];

describe("a YAML syntax error", () => {
  it.each(SLIPS)("in line %i: %j", (number, written, line, message, hint) => {
    const text = LINES.map((each, index) => (index === number - 1 ? written : each)).join("\n");
    const { plan, findings } = loadInventory(`${text}\n`, "hosts.yaml");
    expect(plan).toBeUndefined();
    expect(findings.map((each) => [each.code, each.line, each.message, each.hint])).toEqual([
      ["yaml-syntax", line, message, hint],
    ]);
  });

  it("is reported at each line that has it", () => {
    const text = LINES.join("\n").replace(/(ssh_port|enabled): /g, "$1:");
    expect(loadInventory(text, "hosts.yaml").findings.map(({ line }) => line)).toEqual([5, 7]);
  });
});

describe("an address with a port, user or URL", () => {
  it.each([
    ["root@192.0.2.1:2222", "write ssh_host: 192.0.2.1, ssh_user: root, ssh_port: 2222"],
    ["[2001:db8::1]", "write ssh_host: 2001:db8::1"],
    ["ssh://gpu.example.com:22/", "write ssh_host: gpu.example.com, ssh_port: 22"],
    ["http://x/y", null],
  ])("%s", (address, hint) => {
    const { findings } = loadInventory(`hosts: {a: {ssh_host: "${address}"}}\n`, "hosts.yaml");
    const [finding] = findings.filter(({ path }) => path === "hosts.a.ssh_host");
    expect([finding?.code, finding?.hint]).toEqual(["invalid-value", hint]);
  });
});

describe("an unknown status", () => {
  it.each([
    ["online", 'Did you mean "ready"?'],
    ["inactive", 'Did you mean "disabled"?'],
    ["down", 'Did you mean "offline"?'],
    ["offlin", 'Did you mean "offline"?'],
  ])("%s", (word, hint) => {
    const text = `hosts: {a: {ssh_host: 192.0.2.1, status: ${word}}}\n`;
    const { findings } = loadInventory(text, "hosts.yaml");
    expect(findings.find(({ code }) => code === "status-unknown")?.hint).toBe(hint);
  });
});

describe("hosts as a list", () => {
  it("gives the corrected first entry", () => {
    const text = "hosts:\n  - name: hub\n    ssh_host: 192.0.2.1\n";
    const [finding] = loadInventory(text, "hosts.yaml").findings;
    expect(finding).toMatchObject({
      code: "no-hosts",
      message: "`hosts` is a list where a mapping of names belongs",
      hint: "write each name as a key, without the dash: hub: in place of - name: hub",
    });
  });
});

describe("an invisible character", () => {
  const findingsOf = (lines: readonly string[]) =>
    loadInventory(`${lines.join("\n")}\n`, "hosts.yaml").findings;
  const commented = LINES.flatMap((line) => [line, "# a\u00a0comment"]);

  it.each(LINES.map((_, index) => index).slice(0, -1))("is named after key %i", (index) => {
    for (const [written, code] of [
      [":\u00a0", "U+00A0"],
      [":\u2060 ", "U+2060"],
    ] as const) {
      const lines = commented.map((line, at) =>
        at === 2 * index ? line.replace(/: ?/, written) : line,
      );
      expect(findingsOf(lines)[0]).toMatchObject({
        line: 2 * index + 1,
        message: expect.stringContaining(code),
      });
    }
  });

  it("is not blamed for another mistake", () => {
    const lines = [...LINES.slice(0, 5), "    note: rack\u00a04", "    p2p_enabled true"];
    expect(findingsOf(lines)).toMatchObject([
      { line: 7, message: "there is no colon after the key" },
    ]);
  });

  it.each(["\u00ad", "\u200d", "\u00a0"])("is not blamed for a mistake on its own line", (one) => {
    expect(findingsOf([...LINES.slice(0, 5), `    note: data${one}centre 2: top`])).toMatchObject([
      { line: 6, message: "the value has a colon and a space in it" },
    ]);
  });

  it.each([1, 2])("is shown where it indents %i whole entries", (count) => {
    const entries = ["h1", "h2"].slice(0, count).flatMap((name) => [`_${name}:`, "__role: worker"]);
    const [first] = findingsOf([
      "hosts:",
      ...entries.map((line) => line.replaceAll("_", "\u00a0")),
    ]);
    expect(`${first?.message} ${first?.hint}`).toMatch(/the key "(\\u00a0)+\w+"/);
  });
});
