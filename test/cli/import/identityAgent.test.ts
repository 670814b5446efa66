import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { importText } from "../../../cli/shared/importers/importFile";
import { fleet } from "../inProcess";

const home = mkdtempSync(join(tmpdir(), "identity-agent-"));
afterAll(() => rmSync(home, { recursive: true }));

const remarkOn = (text: string): string | undefined =>
  importText(text, "-").ignored.find((remark) => remark.includes("IdentityAgent"));

it.each([
  [
    '"~/Library/Group Containers/vault/agent.sock"',
    "/home/op/Library/Group Containers/vault/agent.sock",
  ],
  ["%d/.vault/agent.sock", "/home/op/.vault/agent.sock"],
  ["${RUN}/it;s.sock", "/run/op/it;s.sock"],
  ["$RUN", "/run/op"],
])("gives the command that makes runs use the IdentityAgent %s", (written, socket) => {
  const [, command] =
    /(export .*)\)$/.exec(remarkOn(`Host a\nHost *\n IdentityAgent ${written}\n`) ?? "") ?? [];
  const env = { HOME: "/home/op", RUN: "/run/op" };
  const script = `${command}; printf %s "$SSH_AUTH_SOCK"`;
  expect(execFileSync("/bin/sh", ["-c", script], { env, encoding: "utf8" })).toBe(socket);
});

it.each(["none", "SSH_AUTH_SOCK", "$SSH_AUTH_SOCK"])(
  "has no advice for IdentityAgent %s",
  (value) => {
    expect(remarkOn(`Host a\n IdentityAgent ${value}\n`)).toBeUndefined();
  },
);

it("finds it among Ansible's arguments", () => {
  const inventory = "[all]\na ansible_ssh_common_args='-o IdentityAgent=/run/vault'\n";
  expect(remarkOn(inventory)).toContain("export SSH_AUTH_SOCK=/run/vault");
});

it("is named by an init that imports nothing, unless SSH_AUTH_SOCK is that socket", async () => {
  mkdirSync(join(home, ".ssh"));
  writeFileSync(join(home, ".ssh/config"), "Host *\n IdentityAgent ~/vault.sock\n");
  const init = async (SSH_AUTH_SOCK: string) =>
    (
      await fleet(["init", "project", "--yes", "--no-install"], "", home, {
        HOME: home,
        SSH_AUTH_SOCK,
      })
    ).stdout;
  expect(await init("/run/other")).toMatch(
    /IdentityAgent.*export SSH_AUTH_SOCK=\$HOME\/vault.sock/,
  );
  expect(await init(join(home, "vault.sock"))).not.toContain("IdentityAgent");
});
