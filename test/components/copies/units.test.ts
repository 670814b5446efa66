import { expectPythonTestsToPass } from "../../payload/unittest";

describe("the copier's modules", () => {
  it("pass their own tests", () => expectPythonTestsToPass("copies"));
});
