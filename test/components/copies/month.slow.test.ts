import { expectPythonTestsToPass } from "../../payload/unittest";

it("keeps the last copy through a month of mishaps", () =>
  expectPythonTestsToPass("copies", "slow"));
