import { pluginsOfEngine } from "../../../components/program/runEnd";

const running = [
  { pid: 1, parent: 0, command: "/sbin/init" },
  { pid: 10, parent: 1, command: "pulumi up" },
  { pid: 11, parent: 10, command: "pulumi-language-nodejs 127.0.0.1:4000" },
  { pid: 12, parent: 11, command: "node /p/node_modules/@pulumi/pulumi/cmd/run --monitor …" },
  {
    pid: 13,
    parent: 10,
    command: "/root/.pulumi/plugins/x/pulumi-resource-cloudflare 127.0.0.1:4000",
  },
  { pid: 14, parent: 10, command: "node /p/lab/bin/pulumi-resource-command 127.0.0.1:4000" },
  { pid: 20, parent: 1, command: "pulumi up --cwd another" },
  { pid: 21, parent: 20, command: "pulumi-resource-cloudflare 127.0.0.1:5000" },
];

describe("pluginsOfEngine", () => {
  it("finds only the plugins of the program's own engine", () => {
    expect(pluginsOfEngine(12, running)).toEqual([13, 14]);
  });

  it("finds none when the engine has none", () => {
    const without = running.filter(({ pid }) => pid !== 13 && pid !== 14);
    expect(pluginsOfEngine(12, without)).toEqual([]);
    expect(pluginsOfEngine(99, running)).toEqual([]);
    const orphans = [
      { pid: 30, parent: 1, command: "node cmd/run" },
      { pid: 31, parent: 1, command: "pulumi-resource-cloudflare 127.0.0.1:6000" },
    ];
    expect(pluginsOfEngine(30, orphans)).toEqual([]);
  });
});
