import {
  engineAbove,
  enginesBelow,
  isLeftOutBy,
  readEngineCommand,
} from "../../../components/fleet/common/engineCommand";
import { isForPerson } from "../../../components/fleet/common/previewReader";

describe("readEngineCommand", () => {
  it.each([
    ["pulumi up --yes", false, false],
    ["pulumi up --run-program -m destroy the old ones", false, false],
    ["pulumi -C destroy --stack down up", false, false],
    ["/opt/my tools/pulumi --non-interactive refresh --run-program", true, false],
    ["pulumi preview --save-plan=plan.json", false, true],
    ["pulumi up --plan plan.json", false, true],
    ["pulumi up --strict", false, true],
    ["pulumi up --strict=false --plan=", false, false],
  ])("%s", (line, skipsUpdates, usesPlan) => {
    expect(readEngineCommand(line.split(" "), {})).toEqual({ skipsUpdates, usesPlan });
  });

  it("tells a destroy from a refresh, and reads its targets", () => {
    expect(readEngineCommand("pulumi -s up dn --run-program -t a".split(" "), {})).toEqual({
      skipsUpdates: true,
      usesPlan: false,
      destroys: true,
      selection: { targets: ["a"], excluded: [], isExact: true },
    });
  });

  it("takes a plan from the environment, for the command that has that option", () => {
    const environment = { PULUMI_OPTION_PLAN: "plan.json" };
    expect(readEngineCommand(["pulumi", "up"], environment).usesPlan).toBe(true);
    expect(readEngineCommand(["pulumi", "preview"], environment).usesPlan).toBe(false);
  });
});

it.each(
  [
    [["--message", "Unpack the models with tar -xf"]],
    [["-m", "--target"], ["**h1-*"]],
    [["-m", "-r"]],
    [["-C", "--exclude=x"]],
    [["--message=--plan=x"]],
    [["-ym", "destroy"]],
  ].map((parts) => [parts.flat()]),
)("reads no option in the value of %j", (words) => {
  expect(readEngineCommand([...words, "up"], {})).toEqual({ skipsUpdates: false, usesPlan: false });
});

it.each(["--refresh", "--refresh=true", "-r", "-yrf"])("up %s refreshes", (word) => {
  expect(readEngineCommand(["up", word], {}).refreshes).toBe(true);
});

const URN = "urn:pulumi:prod::p2p::p2p:components:P2pHost$command:remote:Command::h1-activate";

it.each([
  ["up --yes", false],
  ["up --target **h1-*", false],
  [`up --target=${URN}`, false],
  ["up -t **w1-* -t **h1-*", false],
  ["up --target **w1-* --target-dependents", undefined],
  ["up --exclude **w1-* --exclude-dependents", undefined],
  ["up --exclude **w1-*", false],
  ["up --target **w1-*", true],
  ["up -yt **w1-*", true],
  ["up --target *h1-*", true],
  ["up --target-replace=**w1-*", true],
  ["up -x **h1-*", true],
  ["up -t**w1-*", true],
  ["up -stest", false],
  ["up -sdevt **w1-*", false],
])("pulumi %s leaves h1 out: %s", (line, expected) => {
  expect(isLeftOutBy(readEngineCommand(line.split(" "), {}).selection, URN)).toBe(expected);
});

describe("the engine of a program", () => {
  const running = [
    { pid: 2, parent: 1, command: "sh -c pulumi destroy; pulumi up" },
    { pid: 10, parent: 2, command: "pulumi refresh --run-program" },
    { pid: 11, parent: 10, command: "/usr/bin/pulumi-language-nodejs 127.0.0.1:4000" },
    { pid: 12, parent: 11, command: "sh /shims/node cmd/run" },
    { pid: 13, parent: 12, command: "node cmd/run" },
    { pid: 20, parent: 2, command: "node lab/bin/pulumi up" },
    { pid: 21, parent: 20, command: "node cmd/run" },
    { pid: 31, parent: 30, command: "pulumi up --client=127.0.0.1:1 --stack acme/p/prod" },
    { pid: 32, parent: 30, command: "pulumi destroy --client=127.0.0.1:2 --stack acme/q/prod" },
    { pid: 33, parent: 30, command: "pulumi destroy --client=127.0.0.1:3 --stack test" },
    { pid: 34, parent: 30, command: "pulumi stack output --stack test" },
  ];

  it("is the parent of its language host, and no other ancestor", () => {
    expect(engineAbove(13, running)).toEqual([["pulumi", "refresh", "--run-program"]]);
    expect(engineAbove(21, running)).toEqual([]);
    expect(engineAbove(99, running)).toEqual([]);
  });

  it("is the child that asks an inline program for its stack", () => {
    expect(enginesBelow(30, "prod", running)).toEqual([expect.arrayContaining(["up"])]);
    expect(enginesBelow(30, "test", running)).toEqual([expect.arrayContaining(["destroy"])]);
    expect(enginesBelow(2, "prod", running)).toEqual([]);
  });
});

it.each([
  ["/bin/pulumi preview --diff -sproj", true],
  ["pulumi preview -rj", false],
  ["pulumi up --policy-pack=policy", false],
  ["pulumi preview --expect-no-changes", true],
  ["node deploy.js preview", false],
])("knows whether only a person reads the outputs of %s", (line, expected) => {
  const selfHosted = { PULUMI_NODEJS_ORGANIZATION: "organization" };
  expect(isForPerson(line.split(" "), selfHosted)).toBe(expected);
  expect(isForPerson(line.split(" "), { PULUMI_NODEJS_ORGANIZATION: "acme" })).toBe(false);
});
