/** The stand-ins for the providers' commands, in front of mocks that record their calls. */

import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { standInProgram } from "../../../../../components/features/credentials/providerAccess/part";
import { NO_KEY_FOR_LOOP, PROVIDER_COMMANDS } from "../../../../../components/ringrift/providers";

const home = mkdtempSync(join(tmpdir(), "stand-ins-"));
const MOCK = '#!/bin/sh\nprintf "real"; printf " <%s>" "$@"; exit 3\n';

function install(folder: string, text: string): string {
  const path = join(home, folder);
  mkdirSync(path, { recursive: true });
  for (const name of Object.keys(PROVIDER_COMMANDS))
    writeFileSync(join(path, name), text, { mode: 0o755 });
  return path;
}

const standIns = install("stand-ins", standInProgram());
const mocks = install("real programs", MOCK);
afterAll(() => rmSync(home, { recursive: true }));

function run(line: string, variables: Record<string, string> = {}) {
  const env = { HOME: home, PATH: `${standIns}:${standIns}/:${mocks}`, ...variables };
  return spawnSync("/bin/sh", ["-c", line], { env, encoding: "utf8" });
}

it.each([
  "vastai create instance 1",
  "vastai destroy instance 1 --version",
  "hcloud server delete 1",
  "vultr-cli instance delete 1",
  "runpodctl remove pod 1",
  "aws ec2 terminate-instances --instance-ids i-1",
  "aws --region us-east-1 --no-cli-pager ec2 stop-instances",
  "aws --profile s3 ec2 run-instances",
  "aws --output=json ec2 run-instances --tag s3",
  "aws --deb ec2 run-instances",
  "aws lightsail delete-instance",
  "aws --region",
])("refuses %s", (line) => {
  expect(run(line)).toMatchObject({
    status: 1,
    stdout: "",
    stderr: expect.stringContaining("p2p:providerAccess") as string,
  });
});

it.each([
  ["aws s3 cp 'a b' s3://ec2/", "real <s3> <cp> <a b> <s3://ec2/>"],
  ["aws --profile ec2 --debug s3api head", "real <--profile> <ec2> <--debug> <s3api> <head>"],
  ["aws --region=x --no-sign-request s3 ls", "real <--region=x> <--no-sign-request> <s3> <ls>"],
  ["aws --version", "real <--version>"],
])("passes on %s", (line, stdout) => {
  expect(run(line)).toMatchObject({ status: 3, stdout, stderr: "" });
});

it("finds an aws that is not on PATH where RingRift would find it", () => {
  const variables = { PATH: standIns, HOME: join(home, "mac") };
  install("mac/local/aws-cli", MOCK);
  expect(run("aws s3 ls", variables).stdout).toBe("real <s3> <ls>");
});

it("answers vastai --version itself, so that the loop looks for no other", () => {
  expect(run("vastai --version")).toMatchObject({
    status: 0,
    stdout: "vastai: a stand-in of p2p-fleet\n",
  });
});

it("gives a command back for its own provider's key only", () => {
  const line = "vastai stop instance 1";
  expect(run(line, { VAST_API_KEY: "k" }).stdout).toBe("real <stop> <instance> <1>");
  for (const key of ["", NO_KEY_FOR_LOOP])
    expect(run(line, { VAST_API_KEY: key, HCLOUD_TOKEN: "k" }).status).toBe(1);
  expect(run("aws ec2 run-instances", { AWS_ACCESS_KEY_ID: "k", key: "k" }).status).toBe(1);
});
