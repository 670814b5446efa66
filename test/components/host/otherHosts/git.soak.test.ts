/** Old gits, and gits with a configuration of their own. */

import { basename } from "node:path";
import { fromCondaForge } from "../../../payload/otherPrograms";
import { type BoxAgent, describeInBox } from "../boxAgent";

const COMMIT = "git add -A; git -c user.name=t -c user.email=t@example.org commit -qm x";

/** Root's repository with two commits. */
function publish(host: BoxAgent): string[] {
  return host
    .sh(
      `mv /srv/ringrift /srv/origin; mkdir /srv/ringrift; cd /srv/origin; git init -q
for text in one two; do echo $text > news; ${COMMIT}; git rev-parse HEAD; done`,
    )
    .split("\n");
}

function fetch(host: BoxAgent, commit = "", repository = "/srv/origin"): string {
  const spec = { path: "/srv/ringrift", owner: "ubuntu", repository, commit };
  return host.call("source.source", `converge(${JSON.stringify(spec)}, None)`);
}

const UNUSUAL = `[url "/elsewhere"]
insteadOf = /srv/origin
[core]
autocrlf = true
hooksPath = /tmp/hooks
fsmonitor = /tmp/hooks/post-index-change
[init]
templateDir = /tmp/template
[status]
showUntrackedFiles = all`;

describe("a host with", () => {
  // 2.35.3 has the check of the owner, and ignores safe.directory on its command line.
  for (const version of ["2.25", "2.35.3", null]) {
    const prefix = version ? fromCondaForge("git", version) : null;
    const folders = version ? { [`micromamba for git ${version}`]: prefix } : {};
    describeInBox(`git ${version ?? "of this machine"}`, folders, (host) => {
      let commits: string[];
      beforeEach(() => {
        commits = publish(host());
        host().logInAs("ubuntu");
        if (!prefix) return;
        // It looks for its configuration where it was installed.
        host().sh(`ln -sf /opt/${basename(prefix)}/bin/git /usr/local/bin/git; mkdir -p ${prefix}
folder=${prefix}; while [ $folder != / ]; do chmod a+x $folder; folder=$(dirname $folder); done`);
        expect(host().sh("git --version")).toContain(version);
      });

      it("checks out and sees commits, whatever the configuration and the owner", () => {
        host()
          .sh(`printf '%s\\n' '${UNUSUAL}' > /etc/gitconfig; cp /etc/gitconfig ~ubuntu/.gitconfig
mkdir /tmp/hooks /tmp/template; printf '[core]\\nbare = true\\n' > /tmp/template/config
for name in post-index-change reference-transaction; do
  printf '#!/bin/sh\\ntouch /tmp/ran; exit 1\\n' > /tmp/hooks/$name; chmod 755 /tmp/hooks/$name
done`);
        expect(fetch(host(), commits[0])).toBe("");
        host().sh(`cd /srv/ringrift; printf '[core]\\nworktree = /tmp\\n' >> .git/config
chown -R 54321 .; chmod -R a+rwx .`);
        expect(fetch(host(), commits[1])).toBe("");
        expect(host().facts().source).toEqual({ commit: commits[1], dirty: false });
        expect(host().box.sh("cat /srv/ringrift/news; ls /tmp/ran /tmp/news 2>&-; true")).toBe(
          "two\n",
        );
        host().sh("echo edit >> /srv/ringrift/news");
        expect(host().facts().source).toEqual({ commit: commits[1], dirty: true });
      });

      it("names a rewrite to another place that it has ignored", () => {
        host().sh(`printf '[url "/srv/origin"]\\ninsteadOf = /nowhere\\n' > ~ubuntu/.gitconfig`);
        expect(fetch(host(), commits[0], "/nowhere")).toContain(
          "insteadOf, to /srv/origin, is ignored",
        );
      });
    });
  }

  describeInBox("a rewrite that keeps the server", {}, (host) => {
    it("is used where the address itself fails", () => {
      const [commit] = publish(host());
      host().logInAs("ubuntu");
      host().sh(`cd /srv/origin; git update-server-info
python3 -m http.server -b 127.0.0.1 8000 >/dev/null 2>&1 &
printf '[url "http://127.0.0.1:8000/.git"]\\ninsteadOf = http://127.0.0.1:9/x\\n' > ~ubuntu/.gitconfig
until curl -sf 127.0.0.1:8000 >/dev/null; do sleep 0.1; done`);
      expect(fetch(host(), commit, "http://127.0.0.1:9/x")).toBe("");
      expect(host().facts().source?.commit).toBe(commit);
    });
  });
});
