import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type KexAlgorithm, Server } from "ssh2";
import { runOnHost } from "../../../components/ssh/runOnHost";
import { scanHostKeys } from "../../../components/ssh/scan";
import { connectionTo, makeKeys, pinOf } from "./sshServer";

const home = mkdtempSync(join(tmpdir(), "exchange-"));
const keys = makeKeys();
writeFileSync(join(home, "key"), keys.private, { mode: 0o600 });
afterAll(() => rmSync(home, { recursive: true }));

/** Starts a host that has these exchanges, and that refuses every login. */
async function hostWith(...kex: string[]) {
  const agreed: string[] = [];
  const algorithms = { kex: kex as KexAlgorithm[] };
  const server = new Server({ hostKeys: [keys.private], algorithms }, (client) => {
    client.on("error", () => undefined).on("authentication", (login) => login.reject());
    client.on("handshake", (negotiated) => agreed.push(negotiated.kex));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const connection = connectionTo("127.0.0.1", port, pinOf(keys), join(home, "key"));
  const logIn = () => runOnHost(connection, { command: "true", stdin: "", deadline: 30_000 });
  return { agreed, connection, logIn, close: () => server.close() };
}

it.each([
  [["curve25519-sha256", "ecdh-sha2-nistp256", "mlkem768x25519-sha256"]],
  [["curve25519-sha256", "ecdh-sha2-nistp256"]],
  [["curve25519-sha256"]],
])("a login takes the last of %j", async (offered) => {
  const host = await hostWith(...offered);
  await host.logIn();
  host.close();
  expect(host.agreed).toEqual([offered.at(-1)]);
});

it("a login and a scan say what to add to a host that shares no exchange with them", async () => {
  const { connection, logIn, close } = await hostWith("diffie-hellman-group1-sha1");
  const results = [await logIn(), (await scanHostKeys([{ name: "h", connection }])).get("h")];
  close();
  const reason = expect.stringMatching(/curve25519-sha256 to KexAlgorithms in/) as string;
  expect(results).toMatchObject([{ reason }, { reason }]);
});
