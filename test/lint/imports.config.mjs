/** Sorts imports. This part of eslint's configuration needs no types, so `npm run format` can apply it quickly. */
import perfectionist from "eslint-plugin-perfectionist";
import tseslint from "typescript-eslint";

export default [
  { ignores: ["node_modules/", ".cache/", "coverage/", "dist/"] },
  {
    files: ["**/*.ts"],
    // The fixtures are as users wrote them, and the declarations are generated.
    ignores: ["test/compat/fixtures/**", "**/*.d.ts"],
    languageOptions: { parser: tseslint.parser },
    plugins: { perfectionist },
    rules: {
      // An import without names is there for its side effect, and keeps its place.
      "perfectionist/sort-imports": [
        "error",
        { groups: ["builtin", "external", "parent", ["sibling", "index"]], newlinesBetween: 0 },
      ],
    },
  },
];
