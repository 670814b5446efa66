import fs from "node:fs";

/** Loads the product's modules anew, and runs `action` as if the package's text files were edited. */
export async function withEditedPackage<T>(
  edit: (path: string, text: string) => string,
  action: () => Promise<T>,
): Promise<T> {
  const readFileSync = (path: string) => edit(path, fs.readFileSync(path, "utf8"));
  jest.resetModules();
  jest.doMock("node:fs", () => ({ ...fs, readFileSync }));
  try {
    return await action();
  } finally {
    jest.dontMock("node:fs");
  }
}
