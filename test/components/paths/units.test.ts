import { expectPythonTestsToPass } from "../../payload/unittest";

describe("the forwarder's modules", () => {
  it("pass their own tests", () => expectPythonTestsToPass("forwarder"));
});
