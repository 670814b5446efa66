import { declarePythonTests } from "../../../payload/unittest";

describe("the forwarder's modules", () => {
  declarePythonTests("forwarder");
});
