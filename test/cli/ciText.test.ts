import { HtmlRenderer, Parser } from "commonmark";
import { renderCheck, renderPreview } from "../../cli/ci/markdown";
import { foreground } from "../../cli/shared/terminal/foreground";

const TEXT = "python app/__main__.py --to @alice #123 > <b>log";
const FAILED = { stack: "prod", code: 1, recap: null, output: "" };

it.each([
  ["a refused setting", renderCheck("prod", TEXT, "")],
  ["a forge's error", renderPreview("preview", FAILED, { summary: TEXT, differences: [] })],
])("quotes %s as code", (_, markdown) => {
  expect(new HtmlRenderer().render(new Parser().parse(markdown))).toContain(
    "<code>python app/__main__.py --to @alice #123 &gt; &lt;b&gt;log</code>",
  );
});

it("keeps a character whole whose bytes arrive in two reads", async () => {
  let output = "";
  await foreground(["sh", "-c", "printf '\\342\\206'; sleep 0.2; printf '\\222'"], {
    print: () => undefined,
    onOutput: (text) => (output += text),
  });
  expect(output).toBe("→");
});
