import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";

/** Older code has this many. Lower the number when you replace some; never raise it. */
const KNOWN = 391;

it("new Python describes its data with a TypedDict or a NamedTuple, not with dict[str, Any]", () => {
  const sources = ["payload", "lab"].flatMap((name) => {
    const folder = join(projectRoot(), name);
    return readdirSync(folder, { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".py"))
      .map((file) => readFileSync(join(folder, file), "utf8"));
  });
  expect(sources.join("").match(/dict\[str, Any\]/g)?.length).toBeLessThanOrEqual(KNOWN);
});
