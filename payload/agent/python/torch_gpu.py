"""
Checks whether torch can use the GPU and NumPy. Importing torch takes seconds, so a deployment
caches the result for each venv and driver version, and status queries only read the cache.
"""

from __future__ import annotations

import json
import os

from agent import state
from agent.journal import Held
from agent.machine import gpu, machine
from agent.paths import NEXT_VENV, STATE, VENV
from agent.python import cuda_links, distributions, runtime
from agent.release import daemon_env, release
from agent.system import files, shell

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any

RECORD = STATE + "/torch.json"
# Results are cached for the active venv, the newly built one and the previous one.
CACHE_SIZE = 3
TIMEOUT_SECONDS = 60
# These exit codes mean a timeout, as on a cold network volume, and SIGKILL, as without free memory.
UNFINISHED_CODES = (124, -9)
# This result says nothing about torch, so it is never cached.
UNFINISHED = f"its import took over {TIMEOUT_SECONDS} s or was killed"
MARK = "torch says "
# A fault with this prefix means that the GPU works, but torch cannot convert NumPy arrays.
NUMPY = "NumPy"
# A fault with this prefix goes on with the version of CUDA that torch is built for.
BUILT_FOR = "it is built for CUDA"
# This script prints the fault as JSON, or null. It allocates no GPU memory, which jobs may need.
# Compiled code (sm_N) needs a GPU of the same major version; PTX (compute_N) suits newer ones too.
ASK = f"""
import json, warnings
def fault():
    import torch
    mps = getattr(getattr(torch, "backends", None), "mps", None)
    with warnings.catch_warnings(record=True) as said:
        warnings.simplefilter("always")
        if not torch.cuda.is_available():
            if mps and mps.is_available():
                return None
            if not torch.version.cuda and not getattr(torch.version, "hip", None):
                return "it is a build without CUDA"
            why = str(said[0].message).split(". ")[0] if said else "CUDA is not available"
            return "{BUILT_FOR} %s: %s" % (torch.version.cuda, why)
    names = getattr(torch.cuda, "get_arch_list", list)()
    built = [(name[0], int(name.split("_")[1].rstrip("af"))) for name in names if "_" in name]
    have = built and int("%d%d" % torch.cuda.get_device_capability())
    if built and not any(n <= have and (kind == "c" or n // 10 == have // 10) for kind, n in built):
        return "it has no code for this GPU (sm_%d), only for %s" % (have, " ".join(names))
def numpy_fault():
    import torch
    name = "{NUMPY}"
    try:
        import numpy
        name += " " + numpy.__version__
        torch.from_numpy(numpy.ones(2, "float32")).numpy()
    except Exception as error:
        return "%s: %s: %s" % (name, type(error).__name__, error)
try:
    answer = fault() or numpy_fault()
except Exception as error:
    answer = "%s: %s" % (type(error).__name__, error)
print("\\n{MARK}" + json.dumps(answer), flush=True)
"""
# Pairs of (minimum driver version, major CUDA version).
DRIVERS = ((580, 13), (525, 12), (450, 11))


class Torch:
    """Tests a venv's torch in the jobs' environment. `record` comes from `runtime.load`."""

    def __init__(self, folder: str, record: Mapping[str, Any], user: str) -> None:
        self.python, self.user, self.record = folder + "/bin/python", user, record
        self.links = cuda_links.usable(folder)
        self.folders = [place.replace(VENV, folder, 1) for place in record["searchPath"]]
        paths = (f"{place}/torch{end}" for place in self.folders for end in ("/__init__.py", ".py"))
        self.path = next(filter(os.path.exists, paths), None)

    def version(self) -> str | None:
        return distributions.version(distributions.find(self.folders).get("torch"))

    def variables(self) -> dict[str, str]:
        content = release.load(release.current())
        found = {
            **self.record["environment"],
            **(content["launch"]["environment"] if content else {}),
        }
        return {name: found[name] for name in found if name.startswith(daemon_env.ABOUT_MACHINE)}

    def key(self, driver: str) -> str:
        """Returns the cache key, which stays the same when the venv is activated."""
        info = os.stat(self.path or "/")
        built_from = [self.record.get(name) for name in ("base", "digest", "versions")]
        stamp = [info.st_size, info.st_mtime_ns, *self.links]
        # The image's NumPy and the test script can both change while the venv does not.
        test = [ASK, distributions.version(distributions.find(self.folders).get("numpy"))]
        return str(files.digest_of([driver, self.user, self.variables(), built_from, stamp, test]))

    def run_test(self) -> str | None:
        """Imports torch, and returns why it cannot use the GPU or NumPy, or None if it can."""
        env = shell.environment(**self.variables())
        command = [self.python, "-Bc", ASK]
        code, output = shell.run(
            command, timeout=TIMEOUT_SECONDS, user=self.user, env=env, quiet=True
        )
        if MARK not in output and code in UNFINISHED_CODES:
            return UNFINISHED
        if MARK not in output:
            return f"its import ended with {code}: {shell.last_words(output)}"[:200]
        answer = json.loads(output.rpartition(MARK)[2].splitlines()[0])
        from agent.system import redaction

        return " ".join(redaction.redact(answer).split())[:200] if answer else None

    def recorded(self, driver: str) -> dict[str, Any] | None:
        """Returns the cached result. A failure expires at a restart, which may repair the GPU."""
        key = self.key(driver)
        found = (one for one in cached_results() if one["key"] == key)
        return next(
            (one for one in found if not one["fault"] or one["boot"] == machine.start_id()), None
        )

    def fault(self, driver: str | None, is_fresh: bool = False) -> str | None:
        """Returns the result of `run_test`, from the cache unless `is_fresh` is set."""
        known = self.recorded(driver) if driver and not is_fresh else None
        if known:
            return str(known["fault"]) if known["fault"] else None
        fault = self.run_test()
        if driver and fault != UNFINISHED:
            answer = {"key": self.key(driver), "fault": fault, "boot": machine.start_id()}
            others = [one for one in cached_results() if one["key"] != answer["key"]]
            files.write(RECORD, json.dumps([answer, *others][:CACHE_SIZE]).encode(), 0o600)
        return fault

    def describe(self, fault: str, driver: str | None) -> str:
        name = " ".join(filter(None, ["torch", self.version()]))
        if fault == UNFINISHED:
            return f"{name} could not be checked: {fault}"
        if fault.startswith(NUMPY):
            return f"{name} cannot use {fault}"
        return f"{name} cannot use the GPU{f' (driver {driver})' if driver else ''}: {fault}"

    def warning(self, fault: str, driver: str | None) -> str:
        if fault == UNFINISHED:
            return f"{self.describe(fault, driver)}; the next up tries again"
        if fault.startswith(NUMPY):
            wanted = "numpy<2" if fault.startswith(NUMPY + " 2.") else "a numpy that fits it"
            return f"{self.describe(fault, driver)}; put {wanted} into p2p:requirements"
        major = distributions.numbers(driver or "")[:1]
        cuda = next((f" {cuda}" for oldest, cuda in DRIVERS if major >= (oldest,)), "")
        if cuda and fault.startswith(f"{BUILT_FOR}{cuda}."):
            step = "that fits the driver, so check that the daemon's user can open the GPU"
        else:
            step = f"put a build for CUDA{cuda} into p2p:requirements"
        return f"{self.describe(fault, driver)}; {step}"


def cached_results() -> list[dict[str, Any]]:
    try:
        return list(json.loads(files.text_of(RECORD)))
    except (TypeError, ValueError):
        return []


def in_use(user: str) -> Torch:
    return Torch(VENV, runtime.load(VENV), user)


def ask_driver() -> tuple[str | None, bool]:
    """Returns the driver's version if it works, and whether it hangs (as torch then would)."""
    check = gpu.Check(0)
    check.result()
    return check.driver, check.hangs


def remedy(old: Torch) -> str:
    version = old.version()
    if version is None:
        return "keep the torch in use: take torch out of p2p:requirements"
    if (old.path or "").startswith(VENV + "/"):
        return f"torch=={version} works here, from the index that it came from"
    return f"torch=={version} works here, and this host's Python has it already"


def severity(fault: str | None) -> int:
    """Ranks a result. Losing the GPU is worse than losing NumPy."""
    return 0 if fault is None else 1 if fault.startswith(NUMPY) else 2


def hold_if_lost(record: dict[str, Any], user: str) -> None:
    """Raises Held, which blocks the update, if the new venv would lose the GPU or NumPy."""
    old, new = in_use(user), Torch(NEXT_VENV, record, user)
    if old.path is None:
        return
    driver, hangs = ask_driver()
    fault = None if hangs else new.fault(driver)
    if fault is None:
        return
    before = old.fault(driver, is_fresh=True)
    if before == UNFINISHED:
        known = old.recorded(driver) if driver else None
        before = known["fault"] if known else before
    if before == UNFINISHED and fault != UNFINISHED:
        unknown = old.warning(UNFINISHED, driver)
        raise Held(f"in the new venv, {new.describe(fault, driver)}; in the old one, {unknown}")
    if severity(fault) > severity(before):
        # The active venv does better, so retest the new one in case its fault was temporary.
        fault = new.fault(driver, is_fresh=True)
    if fault is None or severity(fault) <= severity(before):
        return
    if fault == UNFINISHED:
        raise Held(f"the new venv's {new.warning(fault, driver)}")
    if fault.startswith(NUMPY):
        raise Held(f"training would fail: {new.warning(fault, driver)}")
    cause = new.describe(fault, driver) if new.path else "it has no torch"
    raise Held(f"jobs would lose the GPU: {cause}; {remedy(old)}")


def check(torch: Torch) -> tuple[str | None, bool]:
    """Returns a warning, if any, and whether torch is known to fail although the driver works."""
    driver = ask_driver()[0] if torch.path else None
    fault = torch.fault(driver) if driver else None
    return (torch.warning(fault, driver), fault != UNFINISHED) if fault else (None, False)


def refresh() -> None:
    """Checks torch again after a change of release, which may have changed the environment."""
    content = release.load(release.current())
    if content:
        check(in_use(content["user"]))


def fact(user: str, driver: str) -> dict[str, Any] | None:
    """Returns the cached result, or None without torch or before the first healthy release."""
    torch = in_use(user)
    if torch.path is None or not state.load()["good"]:
        return None
    known = torch.recorded(driver)
    fault = known and known["fault"]
    return {"isChecked": bool(known), "problem": torch.warning(fault, driver) if fault else None}
