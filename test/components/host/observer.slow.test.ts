import { declarePythonTests } from "../../payload/unittest";
import { NEEDS_LINUX } from "../../skip";

describe("the observer in real programs", () => declarePythonTests("agent", "slow", NEEDS_LINUX));
