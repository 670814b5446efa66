import { remarksOf } from "../../cli/status/remarks";
import { pathsOf } from "../../components/features/paths/health";
import { pathsFact } from "../../components/host/facts/network";
import { exampleStatus } from "./exampleStatus";

function hostWith(host: string, filesByTunnel?: string[]) {
  const told = { watched: {}, cutOff: [], waiting: [], mistake: null, error: null, filesByTunnel };
  return {
    host,
    paths: pathsOf({ paths: pathsFact.parse(told) }, { self: host, voters: [], quorum: 1 }),
  };
}

it("names the hosts whose copies to or from the leader go through a tunnel", () => {
  const leader = exampleStatus().leader?.planned ?? "";
  const hosts = [
    hostWith(leader, ["g1"]),
    hostWith("g1"),
    hostWith("g2", [leader]),
    hostWith("g3"),
  ];
  expect(remarksOf(exampleStatus(hosts))).toContainEqual(
    expect.stringMatching(/^g1, g2: copies go through a tunnel/),
  );
});

it("names a challenge", () => {
  const tunnels = { open: [], unknown: [], challenged: ["g1.example.com"] };
  expect(remarksOf({ ...exampleStatus(), tunnels })).toContainEqual(
    expect.stringMatching(/^g1.example.com: Cloudflare answers with a challenge/),
  );
});
