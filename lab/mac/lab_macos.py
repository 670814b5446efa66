"""
Gives Python's built-in modules the shape that they have on macOS. Every interpreter of the lab's
Mac imports this before `os`. `sys.platform` stays, because the library would load Apple's modules.
"""

from __future__ import annotations

import posix
import sys

# CPython's Modules/ compile these only where the system has them, and macOS does not.
MISSING = {
    "posix": "listxattr getxattr setxattr removexattr getresuid getresgid setresuid setresgid "
    "O_PATH O_TMPFILE O_DIRECT O_NOATIME pipe2 fdatasync posix_fallocate posix_fadvise "
    "sched_getaffinity sched_setaffinity pidfd_open memfd_create eventfd splice copy_file_range "
    "getrandom waitid",
    "time": "CLOCK_BOOTTIME",
    "select": "epoll",
    "_socket": "AF_NETLINK SO_PEERCRED SO_BINDTODEVICE TCP_KEEPIDLE TCP_USER_TIMEOUT TCP_CORK",
}
# pip chooses wheels by what these modules say, and only Linux's can run here.
TOLD_THE_TRUTH = ("platform", "sysconfig", "distutils", "setuptools", "ctypes")
linux_uname = posix.uname
linux_initgroups = posix.initgroups
linux_getgrouplist = posix.getgrouplist


def uname() -> posix.uname_result:
    real = linux_uname()
    if sys._getframe(1).f_globals.get("__name__", "").startswith(TOLD_THE_TRUTH):
        return real
    return posix.uname_result(("Darwin", real.nodename, "24.0.0", "Darwin Kernel", "arm64"))


def chflags(path: str, flags: int, follow_symlinks: bool = True) -> None:
    """Takes a path and no descriptor, like os_chflags_impl in posixmodule.c."""
    posix.stat(posix.fspath(path), follow_symlinks=follow_symlinks)


def unsigned(gid: int) -> int:
    """Apple's initgroups and getgrouplist take a signed int, and so do their wrappers."""
    if not -(1 << 31) <= gid < 1 << 31:
        raise OverflowError("signed integer is greater than maximum")
    return gid % (1 << 32)


def initgroups(user: str, gid: int) -> None:
    linux_initgroups(user, unsigned(gid))


def getgrouplist(user: str, gid: int) -> list[int]:
    return linux_getgrouplist(user, unsigned(gid))


for module, names in MISSING.items():
    for name in names.split():
        vars(__import__(module)).pop(name, None)
vars(posix).update(uname=uname, chflags=chflags, initgroups=initgroups, getgrouplist=getgrouplist)
type.__setattr__(posix.stat_result, "st_flags", 0)
