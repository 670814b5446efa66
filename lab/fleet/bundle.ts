import { createRequire } from "node:module";
import { join } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";

/** Path of a program's JavaScript bundle; rebuilt if a source is newer. */
export function bundlePath(entry: string): string {
  const { bundle } = createRequire(join(projectRoot(), "package.json"))(
    "./bin/runtime/bundle.js",
  ) as {
    bundle(entry: string): string;
  };
  return bundle(entry);
}
