import { connectionInputs } from "../../../../components/fleet/resources/connection";

it("keeps the operator's keys out of a command's connection, and so out of the state", () => {
  const gateway = { host: "192.0.2.1", port: 22, user: "jump" };
  const host = { host: "192.0.2.2", port: 2222, user: "root", hostKey: "ssh-ed25519 AAAA" };
  const jump = { ...gateway, hostKey: null, keyPath: __filename, name: null };
  expect(connectionInputs({ ...host, keyPath: __filename, jump })).toEqual({
    ...host,
    proxy: gateway,
  });
});
