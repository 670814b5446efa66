/**
 * Compiles the package's programs into dist/bundle/. npm runs this (script `prepare`) for `npm pack` and for git URLs,
 * because an installed package has no sources to bundle, and its folder may not be writable.
 */
const fs = require("node:fs");
const path = require("node:path");
const { buildOptions, bundleName, compiled } = require("./bundle.js");
const { root } = require("./cacheFolder.js");
const { ENTRY_POINTS } = require("./entryPoints.js");

/** Compiles one program, and returns the files that went into it. */
function compile([entry, external]) {
  const { metafile } = require("esbuild").buildSync({
    ...buildOptions(entry, external),
    outfile: path.join(compiled, `${bundleName(entry)}.js`),
    // The package is distributed, so the licence notices go into a file beside each bundle.
    legalComments: "external",
    minifySyntax: true,
    minifyWhitespace: true,
    metafile: true,
  });
  return Object.keys(metafile.inputs);
}

/** Lists the bundled libraries as a CycloneDX bill of materials, because `npm audit` cannot see them. */
function billOfMaterials(inputs) {
  const folders = inputs.flatMap(
    (file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? [],
  );
  const components = [...new Set(folders)].sort().map((folder) => {
    const { name, version, license } = require(path.resolve(root, folder, "package.json"));
    const purl = `pkg:npm/${name.replace("@", "%40")}@${version}`;
    return { type: "library", name, version, purl, licenses: [{ expression: license }] };
  });
  const once = new Map(components.map((component) => [component.purl, component]));
  return { bomFormat: "CycloneDX", specVersion: "1.5", components: [...once.values()] };
}

fs.rmSync(compiled, { recursive: true, force: true });
const bill = billOfMaterials(Object.entries(ENTRY_POINTS).flatMap(compile));
fs.writeFileSync(path.join(compiled, "bom.cdx.json"), `${JSON.stringify(bill, null, 2)}\n`);
