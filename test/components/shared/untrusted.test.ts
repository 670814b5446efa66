import { renderPreview } from "../../../cli/ci/markdown";
import { RemoteOutput } from "../../../cli/shared/remote/hostOutput";
import { safeJson } from "../../../cli/shared/terminal/terminal";
import { renderMarkdown } from "../../../components/fleet/report/markdown";
import { type Recap } from "../../../components/fleet/report/report";
import { clean, lines, text } from "../../../components/shared/untrusted";
import { DialFailure } from "../../../components/ssh/failure";

describe("a host's text on a terminal", () => {
  it.each([
    ["\u001b[31mred\u001b[0m", "red"],
    ["\u001b]0;title\u0007", ""],
    ["\u001b]0;never ended", "]0;never ended"],
    ["cut short\u001b[3", "cut short"],
    ["\u009b2J\u0085", ""],
    ["failed\rhealthy", "failedhealthy"],
    ["a\u202eb\u2066c\u200fd\u061ce\u{e0041}", "abcde"],
    ["::error file=a::boom", ": :error file=a::boom"],
    [":\u0000:stop-commands::x", ": :stop-commands::x"],
    ["a ##[add-mask]b ##vso[task]", "a ## [add-mask]b ## vso[task]"],
    ["<{%fg 1%}>", "<{ %fg 1%}>"],
    ["pip: https://me:pw@example.org/simple", "pip: https://****@example.org/simple"],
  ])("%j becomes %j", (given, shown) => {
    expect(clean(given)).toBe(shown);
    expect(clean(shown)).toBe(shown);
  });

  it("keeps ordinary text", () => {
    const ordinary = "bind [::1]:8770, ::ffff:10.0.0.1\n\tstd::bad_alloc ## größer 训练";
    expect(clean(ordinary)).toBe(ordinary);
  });

  it("adds no line, unless it is the content of a file", () => {
    expect(text(99).parse("boom\nFleet: green")).toBe("boom Fleet: green");
    expect(new DialFailure("closed", "bye\n\u001b[2Jok").message).toBe("bye ok");
    expect(lines(99).parse("a\nb")).toBe("a\nb");
  });

  it("is cleaned in a command's output, also where a sequence comes in pieces or a line never ends", () => {
    const printed: string[] = [];
    const output = new RemoteOutput("c1 ", (_, line) => printed.push(line), true);
    for (const byte of Buffer.from("\u001b[2Ja\u202eb\n")) output.add("stdout", Buffer.of(byte));
    expect(printed).toEqual(["c1 ab\n"]);
    output.add("stderr", Buffer.alloc(2 ** 20 + 1, "x"));
    expect(printed).toHaveLength(2);
  });

  it.each(["\r", "\b\b\b", "\u001b[2K\u001b[1G"])(
    "keeps only the last frame of a progress bar that is redrawn with %j",
    (redraw) => {
      const printed: string[] = [];
      const output = new RemoteOutput("", (_, line) => printed.push(line), true);
      const frames = Array.from({ length: 200_000 }, (_, step) => `${redraw}step ${step}`);
      output.add("stdout", Buffer.from(`node[1]: ${frames.join("")}`));
      output.add("stdout", Buffer.from(` out of memory${redraw}\nnext\r\n`));
      expect(printed).toEqual(["node[1]: step 199999 out of memory\nnext\n"]);
    },
  );

  it("is escaped in JSON, without a change of its value", () => {
    const value = { stdout: "\u009b2J \u202e ###[error] \u001b" };
    expect(safeJson(value)).not.toMatch(/[^\n -~]|##\[/);
    expect(JSON.parse(safeJson(value))).toEqual(value);
  });
});

describe("a host's text in a comment", () => {
  const recapWith = (detail: string, count = 1): Recap => ({
    light: "red",
    reasons: [detail],
    voters: { declared: 1, effective: 1, quorum: 1, margin: 0 },
    groups: [{ kind: "failed", hosts: ["c1"], detail }],
    providers: [],
    debts: [],
    paid: [],
    notes: [],
    notices: Array.from({ length: count }, () => detail),
    retry: null,
  });
  const outsideCode = (markdown: string): string =>
    markdown.replace(/(?<!`)(`+)(?!`)[^]*?(?<!`)\1(?!`)/g, "");

  it.each([
    "ask @evil-team",
    "evil #12",
    "evil GH-12",
    "evil !12 ~label &3 $4",
    "evil %milestone",
    "[evil](x) ![evil](y)",
    "https://evil.example",
    "www.evil.example",
    "<img src=//evil#>",
    "` @evil ``",
    "\n/evil",
    ":evil:",
    "a | evil \\| @evil",
  ])("%j is only inside code spans, and in its own cell", (detail) => {
    const markdown = renderMarkdown(recapWith(detail));
    expect(markdown).toContain("evil");
    expect(outsideCode(markdown)).not.toContain("evil");
    const row = markdown.split("\n").find((line) => line.startsWith("| failed"));
    expect(row?.split(/(?<!\\)\|/)).toHaveLength(6);
    expect(row).not.toContain("\\\\|");
  });

  it("has its HTML and emphasis escaped", () => {
    expect(renderMarkdown(recapWith("<b>_a_ \\| b"))).toContain("| \\<b\\>\\_a\\_ \\\\\\| b |");
  });

  it("stays plain where it is harmless", () => {
    expect(renderMarkdown(recapWith("port 8770 is held by nginx (pid 12)"))).toContain(
      "| port 8770 is held by nginx (pid 12) |",
    );
  });

  it("starts no quick action and no hidden line in the output of a preview", () => {
    const output = "a\n```\n/merge\n<!-- fleet:review AAAA -->";
    const comment = renderPreview("preview", {
      stack: "s",
      code: 1,
      recap: null,
      output,
    });
    expect(comment).toContain("````text\na\n ```\n /merge\n <!-- fleet:review AAAA -->\n````");
  });

  it("does not leave its code block where a long comment is cut", () => {
    const recap = recapWith("@evil ".repeat(7000), 19);
    const comment = renderPreview("drift", { stack: "s", code: 1, recap, output: "" });
    expect(comment).toContain("(npx fleet preview shows the rest)");
    expect(comment.replace(/^```text\n[^]*?^```$/gm, "")).not.toContain("evil");
  });
});
