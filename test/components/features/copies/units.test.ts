import { declarePythonTests } from "../../../payload/unittest";

describe("the copier's modules", () => {
  declarePythonTests("copies");
});
