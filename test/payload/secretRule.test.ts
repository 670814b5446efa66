import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { isSecret } from "../../hosts/secrets";
import { ROOT } from "../docs/pages";

const WORDS =
  `auth author authority authorization authorized_keys oauth basicAuth bypass config_key credentials dsn
  key keys keyboard api_key apikey pass passcode password passed pgpass proxy public_key pw pwd secret ssh_key
  token tokens tokenizer webhook board`.split(/\s+/);
const ENDINGS = "id file path dir name seconds ttl enabled generation type mode method sock prod";
const NAMES = WORDS.flatMap((word) => [
  word,
  `TEAM_${word.toUpperCase()}`,
  ...ENDINGS.split(" ").map((ending) => `${word}-${ending}`),
]);
const VALUES = [
  ...`walnut 1024 0.5 123456 True off ~ <fill-in> $KEY \${KEY} withheld-by-p2p-fleet /usr /srv/gone.json ~/a ./a
    /srv/é/a file:///a /K7MDENGbPxRfiCYEXAMPLEKEYwJalr/XUtnFEMI me:walnut@proxy:1080 https://me:walnut@example.com
    https://walnut@example.com redis://:walnut@db ssh://git@example.com/a.git https://example.com:8443/a@b
    https://example.com/a?sig=walnut https://hooks.slack.com/a tskey-auth-a AKIA0123456789ABCDEF
    hf_abcdefghijklmnopqrstu Authorization=Bearer%20walnut-ferry`.split(/\s+/),
  "",
  " true ",
  "Bearer walnut-ferry",
  "run --token walnut",
  "-----BEGIN PRIVATE KEY-----",
];

const SECRETS_IN_PYTHON = `
import json, sys
from forwarder.known_secrets import in_variables
print(json.dumps([any(in_variables({name: value})) for name, value in json.load(sys.stdin)]))`;

it("takes the same variables for secrets on hosts as on the controller", () => {
  const pairs = NAMES.flatMap((name) => VALUES.map((value) => [name, value] as const));
  const options = { cwd: join(ROOT, "payload"), input: JSON.stringify(pairs) };
  const printed = execFileSync("python3", ["-Bc", SECRETS_IN_PYTHON], options).toString();
  const onHosts = JSON.parse(printed) as boolean[];
  expect(new Set(onHosts)).toEqual(new Set([true, false]));
  const differing = pairs.filter(([name, value], at) => isSecret(name, value) !== onHosts[at]);
  expect(differing.slice(0, 20)).toEqual([]);
});
