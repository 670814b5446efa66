import { spawnSync } from "node:child_process";
import {
  briefProbeScript,
  phaseText,
  probeScript,
  stageScript,
} from "../../../components/host/remoteText";
import { START_FILE, startFile } from "../../../components/host/shell";
import { type FactsRequest } from "../../../components/host/spec";

const request = { node: "h1" } as FactsRequest;

describe("texts for a host's login shell", () => {
  it.each([
    ["probe", probeScript(request).command],
    ["brief probe", briefProbeScript(request).command],
    ["stage", stageScript().command],
    ["prepare", phaseText("prepare")],
    ["disarm", phaseText("disarm")],
  ])("%s: one quoted string on one line, also for csh", (_name, command) => {
    const [, script = ""] = /^exec sh -c '([^'\n]*)'$/.exec(command) ?? [];
    const { status, stderr } = spawnSync("sh", ["-n"], { input: script, encoding: "utf8" });
    // UTF-8, whatever the login's locale is.
    const started = script.includes(START_FILE) ? startFile() : script;
    const pythons = [...started.matchAll(/python3 -\S+/g)].map(([start]) => start);
    expect({ isOneText: script !== "", status, stderr, pythons: new Set(pythons) }).toEqual({
      isOneText: true,
      status: 0,
      stderr: "",
      pythons: new Set(["python3 -Xutf8"]),
    });
  });
});
