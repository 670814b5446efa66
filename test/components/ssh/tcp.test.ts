import { Socket } from "node:net";
import { Budget } from "../../../components/ssh/budget";
import { connect, Names } from "../../../components/ssh/tcp";
import { makeKeys, startRaw, startServer } from "./sshServer";

const { platform } = process;

afterEach(() => {
  jest.restoreAllMocks();
  Object.defineProperty(process, "platform", { value: platform });
});

it.each([
  ["darwin", "EHOSTUNREACH", /^no route to it \(EHOSTUNREACH\); .*Local Network.*tmux$/],
  ["darwin", "ENETUNREACH", /^no route to it \(ENETUNREACH\)$/],
  ["linux", "EHOSTUNREACH", /^no route to it \(EHOSTUNREACH\)$/],
])("a dial from %s explains %s", async (value, code, reason) => {
  Object.defineProperty(process, "platform", { value });
  jest.spyOn(Socket.prototype, "connect").mockImplementation(function (this: Socket) {
    return this.destroy(Object.assign(new Error(code), { code }));
  });
  await expect(connect("127.0.0.1", 1, new Names(), new Budget(60_000))).rejects.toThrow(reason);
});

it("a test's server fails at once on an address that this machine lacks", async () => {
  const [address, keys] = ["192.0.2.99", makeKeys()];
  await expect(startRaw(address, () => undefined)).rejects.toThrow("EADDRNOTAVAIL");
  await expect(startServer({ address, hostKeys: [keys], operator: keys })).rejects.toThrow(
    "EADDRNOTAVAIL",
  );
});
