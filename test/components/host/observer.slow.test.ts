import { expectPythonTestsToPass } from "../../payload/unittest";
import { itUnless, NEEDS_LINUX } from "../../skip";

itUnless(NEEDS_LINUX)("the observer records the stalls of real programs", () =>
  expectPythonTestsToPass("agent", "slow"),
);
