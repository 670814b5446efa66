/**
 * Writes the lines of sh that install Python, which the agent needs in order to run. They follow those of `elevated`.
 * Each pattern of a `case` has both parentheses, because the sh of macOS would end `$(` at a single one.
 */

import { lastWords } from "./shell";
import { type SettingLogin } from "./urlCredentials";

/** Tests for a whole Python by importing modules that python3-minimal lacks. */
export const HAS_PYTHON = `"$@" python3 -Xutf8 -ISBc "import json,shutil" </dev/null >/dev/null 2>&1`;

const UNATTENDED = "DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 NEEDRESTART_MODE=l";
const KEEP = ["--force-confdef", "--force-confold"];
const APT = [
  `"$@" apt-get -q -o Acquire::Retries=1 -o Acquire::http::Timeout=15 -o DPkg::Lock::Timeout=60`,
  ...KEEP.map((option) => `-o Dpkg::Options::=${option}`),
  `$sources`,
].join(" ");
const INSTALL = `${APT} install -y --no-install-recommends --no-remove`;

/**
 * Prints the first line of `$said` that names a cause, without a login or characters that JSON would have to escape.
 */
const CAUSE = [
  `printf "%s\\n" "$said"`,
  `sed -n -E -e "/^dpkg: .*error/{N;p;q;}" -e "/^(E|Error|ERROR):|Depends:|cannot be downloaded/{p;q;}"`,
  `sed -E "s,://[^/ ]*@,://,g"`,
  `tr -c "[:alnum:].,:/()<>_=+-" " "`,
  `tr -s " "`,
  `cut -c1-300`,
].join(" | ");

/** Makes apt use the mirror, as `apt_options` in payload/agent/system/packages.py does. */
const USE_MIRROR = [
  `suites() { . /etc/os-release; name=\${UBUNTU_CODENAME:-\${VERSION_CODENAME:-stable}}`,
  `[ "$ID" = ubuntu ] || [ -n "$UBUNTU_CODENAME" ] || { printf "deb %s %s main\\n" "$mirror" $name; return; }`,
  `for suite in $name $name-updates $name-security; do printf "deb %s %s main universe\\n" "$mirror" $suite; done; }`,
  `case $mirror in ("deb "*) ;; (*) mirror=$(suites);; esac`,
  `folder=$("$@" mktemp -d)`,
  `"$@" mkdir -p "$folder/lists/partial"`,
  `printf "%s\\n" "$mirror" | "$@" tee "$folder/mirror.list" >/dev/null`,
  `sources="-o Dir::Etc::sourcelist=$folder/mirror.list -o Dir::Etc::sourceparts=- -o Dir::State::lists=$folder/lists"`,
];

const NOT_FOUND = `*"Unable to locate"*|*"no installation candidate"*`;

/** apt drops a whole suite if one component is missing, and a mirror may have only `main`. */
const WITH_MAIN_ONLY = `case $said in (${NOT_FOUND}) "$@" sed -i "s/ main universe\\$/ main/" "$folder/mirror.list"; ${APT} update >/dev/null; said=$(${INSTALL} python3 2>&1);; esac`;

/**
 * Returns the lines that install Python if it is missing.
 * @param hasMirror true if a line of stdin has `p2p:aptMirror`, whose password a command line would show
 */
export function installPython(hasMirror: boolean): readonly string[] {
  const withApt = [
    ...(hasMirror ? USE_MIRROR : []),
    // A source that fails need not be the one that has Python. apt does not wait for the lock of its lists.
    `for turn in 1 2 3 4 5 6; do lists=$(${APT} update 2>&1); case $lists in (*"get lock"*) sleep 10;; (*) break;; esac; done`,
    `said=$(${INSTALL} python3 2>&1)`,
    ...(hasMirror ? [WITH_MAIN_ONLY] : []),
    `case $said in (*"dpkg was interrupted"*) said=$("$@" dpkg ${KEEP.join(" ")} --configure -a 2>&1; ${INSTALL} python3 2>&1) && said=;; esac`,
    // dpkg may list a Python whose files were deleted.
    `${HAS_PYTHON} || ! dpkg -L python3-minimal >/dev/null 2>&1 || said="$said$(echo; ${INSTALL} --reinstall python3-minimal 2>&1)"`,
    `case $said in (${NOT_FOUND}) unread=$(printf "%s\\n" "$lists" | grep -c "^Err:")`,
    `[ $unread = 0 ] || said="E: no source has python3, and apt-get update failed for $unread of them\${http_proxy:+ through the proxy \${http_proxy##*@}}:$(printf "%s\\n" "$lists" | sed -n "/^Err:/{n;p;q;}")";; esac`,
    `[ -z "$sources" ] || "$@" rm -rf "$folder"`,
    `printf "%s\\n" "$said"`,
  ];
  const withOthers = `"$@" dnf install -y python3 || "$@" yum install -y python3 || "$@" apk add python3`;
  const failure = lastWords(
    "python3 is missing and could not be installed (${said:-the package manager names no error}); repair that, set p2p:aptMirror, or install python3 by hand",
  );
  return [
    ...(hasMirror ? ["read -r mirror"] : []),
    `if ! ${HAS_PYTHON}; then`,
    `said=$(exec </dev/null 2>&1; set -- "$@" env ${UNATTENDED}; sources=`,
    `if command -v apt-get >/dev/null; then`,
    ...withApt,
    `else ${withOthers}; fi)`,
    `said=$(${CAUSE}); said=\${said% }`,
    `${HAS_PYTHON} || { ${failure}; exit 0; }`,
    `fi`,
  ];
}

/**
 * Returns the mirror with its login, which apt decodes twice. `in_apt_source` in payload/agent/system/logins.py does
 * the same.
 */
export function mirrorWithLogin(
  mirror: string | null,
  logins: readonly SettingLogin[] = [],
): string | null {
  const login = logins.find(({ setting }) => setting === "aptMirror");
  if (mirror === null || !login) return mirror;
  const words = [login.user, login.password].map((word) =>
    encodeURIComponent(encodeURIComponent(word)),
  );
  return mirror.replace("://", () => `://${words.join(":")}@`);
}
