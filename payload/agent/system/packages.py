"""The system's package manager. Packages that our transactions installed are recorded; leaving removes only those."""
import os
from agent import state
from agent.journal import Failed
from agent.paths import MARK, STATE
from agent.system import apt_errors, apt_history, apt_repair, files, logins
from agent.system.shell import PATH, last_words, run

# apt reports what a transaction will install while it holds the lock, before it unpacks anything.
REPORT = STATE + "/transaction"
# Configuration files that the machine's owner edited stay.
KEEPING = ["-o", "Dpkg::Options::=--force-confdef", "-o", "Dpkg::Options::=--force-confold"]
REPORTING = ["-o", "DPkg::Pre-Install-Pkgs::=cat >> " + REPORT, "-o", "DPkg::Tools::Options::cat::Version=2"]
# Debian's hook that decides whether package scripts may start, stop or restart a service.
POLICY = "/usr/sbin/policy-rc.d"
POLICY_TEXT = "\n".join([
    "#!/bin/sh",
    "# %s: while it installs packages, their scripts leave its services alone." % MARK,
    'case "$*" in *ringrift-p2p*) exit 101 ;; esac',
    "exit 0",
    "",
])


def which(program):
    paths = [folder + "/" + program for folder in PATH.split(":")]
    return next((path for path in paths if os.access(path, os.X_OK) and not os.path.isdir(path)), None)


def installed():
    """Packages with files on the disk, configured or not."""
    code, output = run(["dpkg-query", "-W", "-f", "${Package} ${db:Status-Status}\n"], quiet=True)
    lines = [line.split() for line in output.splitlines()] if code == 0 else []
    return {name for name, status in lines if status not in ("not-installed", "config-files")}


def are_configured(names: list) -> bool:
    code, output = run(["dpkg-query", "-W", "-f", "${db:Status-Status}\n"] + names, quiet=True)
    return code == 0 and set(output.split()) == {"installed"}


def reported(text):
    """Packages that a transaction newly installs, from apt's report: `NAME OLD-VERSION < NEW-VERSION FILE`."""
    lines = [line.split(" ") for line in text.splitlines()]
    return {words[0] for words in lines if len(words) == 5 and words[1:3] == ["-", "<"]}


def check_old_record():
    """
    The first version of the agent recorded every package that appeared while its apt-get ran, also other people's.
    From such a record, leaving removes only packages that apt's history confirms as ours.
    """
    memory = state.load()
    if memory["doubtful"] is None:
        sure = set(memory["packages"]) & apt_history.installed_by_us()
        state.update(packages=sorted(sure), doubtful=sorted(set(memory["packages"]) - sure))


def remember_report():
    """Also works for a run that was killed: the report is written before the first package is unpacked."""
    names = reported(files.text_of(REPORT)) & installed()
    if names:
        memory = state.load()
        memory["packages"] = sorted(set(memory["packages"]) | names)
        state.save(memory)
    files.remove_tree(REPORT)


class ServicesLeftAlone:
    """Our policy is in place meanwhile, unless the machine has one that is not ours."""

    def __enter__(self):
        self.ours = not os.path.lexists(POLICY)
        if self.ours:
            files.put(POLICY, POLICY_TEXT, "0755")

    def __exit__(self, *error):
        if self.ours:
            files.put_back(POLICY)


def apt_options(mirror):
    """Uses the mirror instead of the host's package sources, for this call only."""
    if not mirror:
        return []
    lines = [mirror] if mirror.startswith("deb ") else ["deb %s %s" % (mirror, suite) for suite in suites()]
    source = logins.APT_SOURCE
    files.write(source, "".join(logins.in_apt_source(line) + "\n" for line in lines).encode(), 0o600)
    lists = STATE + "/apt-lists"
    os.makedirs(lists + "/partial", exist_ok=True)
    return ["-o", "Dir::Etc::sourcelist=" + source, "-o", "Dir::Etc::sourceparts=-", "-o", "Dir::State::lists=" + lists]


def suites() -> list:
    """Ubuntu has pip and venv in `universe`, and only the updated ones fit the updated Python of its images."""
    fields = dict(line.replace('"', "").split("=", 1) for line in files.text_of("/etc/os-release").splitlines() if "=" in line)
    name = fields.get("UBUNTU_CODENAME") or fields.get("VERSION_CODENAME") or "stable"
    if fields.get("ID") != "ubuntu" and not fields.get("UBUNTU_CODENAME"):
        return [name + " main"]
    return [name + pocket + " main universe" for pocket in ("", "-updates", "-security")]


def install(names, mirror=None):
    """Installs packages, by their Debian names. Raises Failed with the package manager's error."""
    if which("apt-get"):
        check_old_record()
        remember_report()
        apt = ["apt-get", "-q"] + apt_history.OPTIONS + apt_options(mirror)
        apt, lists, skipped = apt_repair.update(apt, bool(mirror))
        # A source that fails need not be the one that has these packages.
        with ServicesLeftAlone():
            code, output = apt_repair.install(apt + KEEPING + REPORTING + ["install", "-y", "--no-install-recommends", "--no-remove"] + names)
        remember_report()
        # apt also fails for an unrelated package that was half configured before.
        if code and not (apt_errors.failed_packages(output) and are_configured(names)):
            raise Failed("apt-get: " + apt_errors.explain(output, lists, skipped))
        return
    for manager in (["dnf", "install", "-y"], ["yum", "install", "-y"], ["apk", "add"]):
        if which(manager[0]):
            code, output = run(manager + names, timeout=300)
            if code:
                raise Failed("%s: %s" % (manager[0], last_words(output)))
            return
    raise Failed("no package manager known to us could install " + " ".join(names))


def remove_ours():
    """Removes our packages, except those that other packages now depend on."""
    check_old_record()
    remember_report()
    memory, here = state.load(), installed()
    names = [name for name in memory["packages"] if name in here]
    doubtful = [name for name in memory["doubtful"] if name in here]
    kept = "; kept, because they may be somebody else's: " + " ".join(doubtful) if doubtful else ""
    if not names:
        return ("none", "removed" + kept) if kept else None
    with ServicesLeftAlone():
        code, output = run(["dpkg", "--purge"] + names, timeout=300)
    left = [name for name in names if name in installed()]
    if code and "dependency problems" not in output:
        raise Failed("dpkg: " + last_words(output))
    gone = " ".join(name for name in names if name not in left) or "none"
    return gone, "removed" + ("; other packages need " + " ".join(left) if left else "") + kept
