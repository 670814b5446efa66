import { errorLine, saying } from "../../../components/ssh/output";

const CAUSE = "sh: 1: cannot create /tmp/x: No space left on device";

describe("the output of a host that has failed", () => {
  it("has its cause before the last line", () => {
    const logout = "/root/.bash_logout: line 2: clear: command not found\nlogout\n";
    expect(errorLine(`${CAUSE}\n${logout}`)).toBe(CAUSE);
    expect(errorLine("bye\n")).toBeUndefined();
  });

  it("keeps its cause after a long banner", () => {
    expect(saying(`${"Welcome to the cluster.\n".repeat(20)}${CAUSE}\nbye`)).toBe(
      `; it said: ${CAUSE}`,
    );
  });
});
