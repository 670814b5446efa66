/** `--python` on a host. */

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Lab } from "../../../lab/fleet/lab";
import { readPython } from "../../../lab/fleet/python";
import { onLab } from "../../onLab";

onLab(`a lab with this machine's Python`, () => {
  const folder = fs.mkdtempSync(join(tmpdir(), "lab-python-"));
  // The colon means something to systemd-nspawn, and only root can enter the parent folder.
  const venv = join(folder, "my env:1");
  const [inventory, machines] = [join(folder, "hosts.yaml"), join(folder, "machines.yaml")];
  const up = () => Lab.up({ id: "python", inventory, machines, python: readPython(venv) });

  beforeAll(() => {
    fs.writeFileSync(inventory, "hosts:\n  a: { ssh_host: ubuntu@10.77.0.11, is_container: yes }");
    fs.writeFileSync(machines, "");
    const made = join(folder, "made");
    execFileSync("/usr/bin/python3", ["-m", "venv", "--without-pip", made]);
    const [version = ""] = fs.readdirSync(join(made, "lib"));
    fs.writeFileSync(join(made, "lib", version, "site-packages", "torch.py"), "print('imported')");
    fs.renameSync(made, venv);
  });
  afterAll(() => fs.rmSync(folder, { recursive: true }));

  it("shows it to the host's user, read-only, and names it in the inventory", async () => {
    const lab = await up();
    try {
      const script = "/opt/lab-python/bin/python -c 'import torch'; sudo touch /opt/lab-python/x";
      expect(await lab.ssh("a", script)).toMatchObject({
        stdout: "imported\n",
        stderr: expect.stringContaining("Read-only file system"),
      });
      expect(fs.readFileSync(lab.inventory, "utf8")).toContain(
        "venv_activate: source /opt/lab-python/bin/activate",
      );
    } finally {
      await lab.down();
    }
  });

  it("refuses one that the host's user cannot read, and leaves no lab", async () => {
    fs.chmodSync(join(venv, "lib"), 0o700);
    await expect(up()).rejects.toThrow(/with torch here, but ubuntu on a gets: .* without torch/);
    expect(Lab.find("python")).toBeFalsy();
  });
});
