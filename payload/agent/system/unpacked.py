"""Debian packages beside the host's own: unpacked below a tool's folder and never installed, so that no service of theirs starts."""
import os
from agent.journal import Failed
from agent.system import apt_history, apt_repair, files, packages
from agent.system.shell import last_words, must, run


def fill(source, folder):
    """Unpacks the packages, with what they need and the host lacks, into `folder`/root. Returns the path of the binary in `folder`."""
    import glob, shutil
    if not packages.which("apt-get"):
        raise Failed("there is no apt-get here, from which %s would come" % " ".join(source["packages"]))
    archives, root = folder + "/archives", folder + "/root"
    for path in (archives + "/partial", root):
        files.make_dirs(path)
    apt = ["apt-get", "-q"] + apt_history.OPTIONS + packages.apt_options(source["mirror"])
    updated, news = run(apt + ["update"], timeout=180)
    if updated and source["mirror"]:
        apt_repair.download_main_lists(apt)
    # The host may have another version of the same package.
    fetch = ["install", "-y", "--download-only", "--reinstall", "--allow-downgrades", "--no-install-recommends"]
    failed, text = run(apt + ["-o", "Dir::Cache::archives=" + archives] + fetch + source["packages"], timeout=600)
    if failed:
        hint = "; `apt-cache policy` names this system's version, which p2p:relay.KIND.hosts.HOST sets" if "' was not found" in text and not updated else ""
        raise Failed("apt-get: " + last_words(news if updated else text) + hint)
    for archive in sorted(glob.glob(archives + "/*.deb")):
        must(["dpkg", "--extract", archive, root])
    shutil.rmtree(archives)
    if not os.path.isfile("%s/%s" % (root, source["member"])):
        raise Failed("%s is not in %s" % (source["member"], " ".join(source["packages"])))
    return "root/" + source["member"]
