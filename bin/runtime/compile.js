/**
 * Compiles the package's programs into dist/bundle/. npm runs this (script `prepare`) for `npm pack` and for git URLs,
 * because an installed package has no sources to bundle, and its folder may not be writable.
 */
const fs = require("node:fs");
const path = require("node:path");
const { buildOptions, bundleName, compiled } = require("./bundle.js");
const { ENTRY_POINTS } = require("./entryPoints.js");

fs.rmSync(compiled, { recursive: true, force: true });
for (const [entry, external] of Object.entries(ENTRY_POINTS))
  require("esbuild").buildSync({
    ...buildOptions(entry, external),
    outfile: path.join(compiled, `${bundleName(entry)}.js`),
    // The package is distributed, so the licence notices go into a file beside each bundle.
    legalComments: "external",
    minifySyntax: true,
    minifyWhitespace: true,
  });
