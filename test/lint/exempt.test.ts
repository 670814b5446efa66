import { existsSync } from "node:fs";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { exemptFiles, languageOf } from "./files";

it("exempts only Python files and shell scripts that exist", () => {
  const stale = exemptFiles().filter((file) => {
    const path = join(projectRoot(), file);
    return !existsSync(path) || languageOf(path) === undefined;
  });
  expect(stale).toEqual([]);
});
