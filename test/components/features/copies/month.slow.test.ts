import { declarePythonTests } from "../../../payload/unittest";

describe("the last copy in a month of mishaps", () => declarePythonTests("copies", "slow"));
