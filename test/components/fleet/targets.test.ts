import { isLeftOutBy } from "../../../components/fleet/targets";

const URN = "urn:pulumi:prod::p2p::p2p:components:P2pHost$command:remote:Command::h1-activate";

it.each([
  ["up --yes", false],
  ["up --target **h1-*", false],
  [`up --target=${URN}`, false],
  ["up -t **w1-* -t **h1-*", false],
  ["up --target **w1-* --target-dependents", false],
  ["up --exclude **w1-*", false],
  ["up --target **w1-*", true],
  ["up -yt **w1-*", true],
  ["up --target *h1-*", true],
  ["up --target-replace=**w1-*", true],
  ["up -x **h1-*", true],
  ["up -t**w1-*", true],
  ["up -stest", false],
  ["up -sdevt **w1-*", false],
])("pulumi %s leaves h1 out: %s", (words, expected) => {
  expect(isLeftOutBy(`/usr/bin/pulumi ${words}`, URN)).toBe(expected);
});
