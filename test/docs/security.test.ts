import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SECRET_MEANINGS } from "../../components/fleet/settings/secrets";

it("docs/security/secrets.md says where every secret setting is stored", () => {
  const page = readFileSync(join(__dirname, "../../docs/security/secrets.md"), "utf8");
  const table = page.split("## Where secrets are stored")[1]?.split("\n## ")[0] ?? "";
  expect(Object.keys(SECRET_MEANINGS).filter((name) => !table.includes(`\`p2p:${name}\``))).toEqual(
    [],
  );
});
