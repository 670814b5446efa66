import * as fs from "node:fs";
import * as path from "node:path";
import { run } from "../../lab/fleet/run";
import { embeddedCli, findRealCli, Project } from "./engine";

/** A fake official plugin that only reports that it was started. */
const MOCK = '#!/bin/sh\necho started > "$CONF_CLOUD/official"\nexit 1\n';

it("PULUMI_ENGINE=pulumi runs the official plugin if installed, else the embedded provider", async () => {
  await findRealCli();
  const project = new Project("real", "../shared/localCommand.js");
  try {
    project.writeStack();
    const dependencies = { "@pulumi/command": "1.2.1" };
    fs.writeFileSync(
      path.join(project.directory, "package.json"),
      JSON.stringify({ dependencies }),
    );
    const own = path.dirname(embeddedCli);
    const environment = project.environment();
    const env = { ...environment, PATH: `${own}${path.delimiter}${environment["PATH"] ?? ""}` };
    const up = [embeddedCli, "up", "--yes", "--skip-preview", "--non-interactive"];
    const start = () => run([...up, "--stack", "test"], { cwd: project.directory, env });

    const plugins = path.join(project.directory, "home", "plugins");
    const folder = path.join(plugins, "resource-command-v1.2.1");
    fs.mkdirSync(folder, { recursive: true });
    fs.writeFileSync(path.join(folder, "pulumi-resource-command"), MOCK, { mode: 0o755 });
    expect((await start()).code).not.toBe(0);
    expect(fs.readFileSync(path.join(project.cloud, "official"), "utf8")).toBe("started\n");

    fs.rmSync(plugins, { recursive: true });
    const ours = await start();
    expect([ours.code, ours.stdout]).toEqual([0, expect.stringMatching(/said *: "done"/)]);
  } finally {
    project.remove();
  }
}, 600_000);
