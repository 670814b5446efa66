import { HtmlRenderer, Parser } from "commonmark";
import { renderCheck, renderPreview } from "../../cli/ci/markdown";
import { JobLog } from "../../cli/ci/privacy";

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

it("keeps a character whole whose bytes arrive in two reads", () => {
  let output = "";
  const log = new JobLog((text) => (output += text));
  const write = jest.spyOn(process.stdout, "write").mockReturnValue(true);
  log.print("stdout", Buffer.from([0xe2, 0x86]));
  log.print("stdout", Buffer.from([0x92]));
  log.end();
  write.mockRestore();
  expect(output).toBe("→");
});
