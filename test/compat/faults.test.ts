import { EXCEPTIONS, titleOf, unexcused } from "./exceptions";
import { faultsOf } from "./faults";
import { projectsOf, type Script, versions } from "./releases";

const SCRIPT: Script = { name: "s", run: "true", code: 0, says: [] };

const compare = (keeps: Script["keeps"], released: unknown, today: unknown): string[] =>
  faultsOf(
    { ...SCRIPT, keeps },
    { code: 0, stdout: JSON.stringify(today), stderr: "" },
    JSON.stringify(released),
  );

it("finds another exit code, a missing text, and output that is no JSON", () => {
  const script: Script = { ...SCRIPT, says: ["all is well", "green"], keeps: "json" };
  expect(faultsOf(script, { code: 1, stdout: "all\n  is", stderr: "well" }, "{}")).toEqual([
    "exit code 1, not 0",
    "does not say: green",
    "prints no JSON",
  ]);
});

it.each([
  ["an added key", { a: 1 }, { a: 1, b: 2 }, false, false],
  ["an added object in a list", [{ a: 1 }], [{ a: 2 }, { a: 1 }], false, false],
  ["a reworded sentence", { a: "it is down" }, { a: "no answer" }, false, false],
  ["another word", { a: "deploy" }, { a: "refused" }, true, false],
  ["another list of words", { a: ["h1"] }, { a: ["h1", "h2"] }, true, false],
  ["an emptied list", [{ a: 1 }], [], true, false],
  ["a value in place of null", { a: null }, { a: 1 }, true, false],
  ["null in place of a value", { a: 1 }, { a: null }, true, false],
  ["a lost key", { a: null }, {}, true, true],
  ["a lost key in a list", [{ a: 1, b: 1 }], [{ a: 1 }], true, true],
  ["another type", { a: [] }, { a: {} }, true, true],
])("judges %s", (_, released, today, breaksValues, breaksKeys) => {
  expect(compare("text", released, today)).toHaveLength(1);
  expect(compare("json", released, today)).toHaveLength(Number(breaksValues));
  expect(compare("json keys", released, today)).toHaveLength(Number(breaksKeys));
});

describe("an exception", () => {
  const exceptions = [{ reason: "safety", scripts: ["one"], faults: [/^restarts/] }];

  it("covers only its own faults of its own scripts", () => {
    expect(unexcused("one", ["restarts h1", "exit code 1"], exceptions)).toEqual(["exit code 1"]);
    expect(unexcused("other", ["restarts h1"], exceptions)).toEqual(["restarts h1"]);
  });

  it("has to go with its cause", () => {
    expect(unexcused("one", [], exceptions)).toEqual(["no longer needs the exception /^restarts/"]);
  });

  it("names scripts that exist", () => {
    const titles = versions()
      .flatMap(projectsOf)
      .flatMap((project) =>
        [...project.offline, ...project.lab].map((one) => titleOf(project, one)),
      );
    expect(titles).toEqual(expect.arrayContaining(EXCEPTIONS.flatMap(({ scripts }) => scripts)));
  });
});
