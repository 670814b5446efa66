import { dirname, relative, resolve } from "node:path";
import tseslint from "typescript-eslint";
import prettier from "eslint-config-prettier";
import sortedImports from "./test/lint/imports.config.mjs";

/**
 * Which folder may import which: data flows one way. If several of these match a file, only the last one counts, so
 * each contains all patterns for its files.
 */
const only = (files, ...patterns) => ({
  files,
  rules: { "no-restricted-imports": ["error", { patterns }] },
});

const NO_PULUMI = {
  group: ["@pulumi/*", "**/feature", "**/resources", "**/resources/*", "**/program/*"],
  message:
    "Only index.ts, components/program/, a feature.ts, and resources.ts or resources/ import Pulumi, or each other.",
};
const NOTHING_ELSE = {
  group: ["**/cli/*", "**/components/*"],
  message:
    "hosts/ imports nothing from other folders: the inventory's checks and the plan stand by themselves.",
};

/**
 * Visits every way to load a file of the project. `no-restricted-imports` sees neither `import()` nor `require`, and
 * cannot tell lab/ from cli/lab/.
 * @param visit gets the node, and the file's path in the project
 */
function onImports(context, visit) {
  const check = (node) => {
    const name = node?.type === "TemplateLiteral" ? node.quasis[0].value.cooked : node?.value;
    if (typeof name !== "string" || !name.startsWith(".")) return;
    visit(node, relative(import.meta.dirname, resolve(dirname(context.filename), name)));
  };
  return {
    "ImportDeclaration, ImportExpression, ExportAllDeclaration, ExportNamedDeclaration, TSImportType":
      (node) => check(node.source),
    TSExternalModuleReference: (node) => check(node.expression),
    "CallExpression:matches([callee.name='require'], [callee.object.name='require'])": (node) =>
      check(node.arguments[0]),
  };
}

const noLabImports = {
  meta: {
    messages: { lab: "Only cli/lab/ may import the lab or its engine." },
  },
  create: (context) =>
    onImports(context, (node, target) => {
      if (/^lab(\/|$)/.test(target)) context.report({ node, messageId: "lab" });
    }),
};

/** The files that open connections. The rest of components/ssh/ reads keys, or has types and limits. */
const DIALLING =
  /^components\/(ssh\/(dial|dialContext|connectionPool|exec|jump|login|rateLimit|route|runOnHost|scan|stream|tcp)|host\/(probe\/probe|runPhase))$/;

const throughConnector = {
  meta: {
    messages: { ssh: "Reach hosts through a Connector (components/host/connector.ts)." },
  },
  create: (context) =>
    onImports(context, (node, target) => {
      if (DIALLING.test(target)) context.report({ node, messageId: "ssh" });
    }),
};

/** The folders of components/, lowest first, and above them the command. */
const LAYERS = ["shared", "ringrift", "ssh", "host", "fleet", "features", "program", "cli"];

const layerOf = (file) => /^(?:components\/)?([^/]+)/.exec(file)[1];

const layers = {
  meta: {
    messages: { higher: "{{own}} may not import {{other}}, a higher layer." },
  },
  create(context) {
    const own = layerOf(relative(import.meta.dirname, context.filename));
    return onImports(context, (node, target) => {
      if (!/^(components|cli)\//.test(target)) return;
      const other = layerOf(target);
      if (LAYERS.indexOf(other) > LAYERS.indexOf(own))
        context.report({ node, messageId: "higher", data: { own, other } });
    });
  },
};

export default tseslint.config(
  { ignores: ["node_modules/", ".cache/", "coverage/", "dist/"] },
  ...sortedImports,
  ...tseslint.configs.recommended,
  {
    files: ["**/*.ts"],
    languageOptions: {
      parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname },
    },
    rules: {
      "@typescript-eslint/no-floating-promises": "error",
      "@typescript-eslint/no-misused-promises": "error",
      "@typescript-eslint/await-thenable": "error",
      "@typescript-eslint/no-explicit-any": "error",
      "@typescript-eslint/switch-exhaustiveness-check": "error",
      "@typescript-eslint/consistent-type-imports": ["error", { fixStyle: "inline-type-imports" }],
      eqeqeq: "error",
      "prefer-const": "error",
      "no-restricted-syntax": [
        "error",
        {
          selector: "ImportDeclaration[source.value='zod'] > ImportSpecifier",
          message:
            'import * as z from "zod": otherwise every bundle contains its messages in all languages.',
        },
        {
          selector: "CallExpression[callee.property.name='localeCompare'][arguments.length=1]",
          message: "Use compareText of components/shared/order.ts, which no locale changes.",
        },
        {
          selector: "SpreadElement > :matches(ArrayExpression, ObjectExpression)",
          message: "Write the items directly, without spreading a literal.",
        },
        {
          selector: "MemberExpression[object.name=/^(describe|it|test)$/][property.name='skip']",
          message: "Use describeUnless or itUnless of test/skip.ts, which report the reason.",
        },
        {
          selector:
            "CallExpression[arguments.1.type='ArrowFunctionExpression']:matches([arguments.0.value=/^[B-HJ-Z] /], [arguments.0.quasis.0.value.raw=/^[B-HJ-Z] /])",
          message: "Begin a test's title with a word, not with a code letter.",
        },
      ],
    },
  },
  { files: ["**/*.js"], rules: { "@typescript-eslint/no-require-imports": "off" } },
  {
    ignores: ["lab/**", "cli/lab/**", "test/**"],
    plugins: {
      fleet: {
        rules: { "no-lab-imports": noLabImports, "through-connector": throughConnector, layers },
      },
    },
    rules: {
      "fleet/no-lab-imports": "error",
      "no-restricted-globals": [
        "error",
        { name: "fetch", message: "Use sendRequest of components/shared/http.ts." },
      ],
    },
  },
  { files: ["components/**"], rules: { "fleet/layers": "error" } },
  {
    files: ["components/**", "cli/**", "policy/**"],
    ignores: [
      "cli/lab/**",
      "components/ssh/**",
      "components/host/{connector,sshConnector,runPhase,probe/probe}.ts",
    ],
    rules: { "fleet/through-connector": "error" },
  },
  only(["cli/**"], NO_PULUMI),
  {
    ...only(["components/**"], NO_PULUMI),
    ignores: [
      "components/**/{feature,resources}.ts",
      "components/**/resources/**",
      "components/fleet/converge/**",
      "components/program/**",
      "components/fleet/common/pulumiTypes.ts",
    ],
  },
  only(["hosts/**"], NO_PULUMI, NOTHING_ELSE),
  only(["lab/engine/**", "lab/providers/**"], {
    group: [
      "**/fleet/*",
      "../../cloudflare/*",
      "**/hosts/*",
      "**/hosts/plan/*",
      "**/components/*",
      "**/cli/*",
      "!**/components/shared",
      "**/components/shared/*",
      "!**/components/shared/pulumiFiles",
    ],
    message:
      "The engine and its providers import only components/shared/pulumiFiles/ of the product, and no simulated fleet.",
  }),
  prettier,
);
