import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";
import { fromCondaForge } from "../../../payload/otherPrograms";
import { itUnless } from "../../../skip";
import { cleanUp, temporaryFolder } from "../paths/forwarders";

const prefix = fromCondaForge("rsync", "3.2.7");
const it = itUnless(!prefix && "needs micromamba");

afterEach(cleanUp);

it("updates a database of 1.2 GB from rsync 3.2.7 with zlib, which is all that 3.1.3 has", async () => {
  const [folder, rsync] = [temporaryFolder(), `${prefix}/bin/rsync`];
  const noise = randomBytes(1 << 20);
  for (const name of ["source", "copy"]) {
    fs.writeFileSync(join(folder, name), noise);
    fs.truncateSync(join(folder, name), 1.2e9);
  }
  fs.appendFileSync(join(folder, "source"), "new games");
  fs.mkdirSync(join(folder, "bin"));
  fs.writeFileSync(
    join(folder, "bin/rsync"),
    `#!/bin/sh\nRSYNC_COMPRESS_LIST=zlib exec ${rsync} "$@"\n`,
    { mode: 0o755 },
  );
  fs.writeFileSync(
    join(folder, "bin/ssh"),
    `#!/bin/sh\nexec ${rsync} --server --sender "$5" . source\n`,
    { mode: 0o755 },
  );
  const fetch = `import sys; from unittest.mock import Mock
from copies import copy_source
folder = sys.argv[1]
copy_source.find_rsync = lambda: folder + "/bin/rsync"
source = copy_source.Source(Mock(folder=folder), "b", ("b", 0))
source.fetch(Mock(path="source", version="1", is_database=True), 2 << 30, folder + "/copy")`;
  const cwd = join(__dirname, "../../../../payload");
  expect(spawnSync("python3", ["-Bc", fetch, folder], { cwd, encoding: "utf8" }).stderr).toBe("");
  expect(spawnSync("cmp", ["source", "copy"], { cwd: folder }).status).toBe(0);
});
