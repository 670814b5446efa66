"""Installs or updates this machine as a node of the fleet. It can be run again at any time."""

from __future__ import annotations

import argparse
import json
import os
import sys
import tempfile

import preflight
from node_folder import InstallError, NodeFolder

EXIT_CODES = "Exit codes: 0 done, 1 failed or waiting for training, 2 wrong usage, 130 interrupted."


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="install.sh", description=__doc__, epilog=EXIT_CODES)
    action = parser.add_mutually_exclusive_group()
    action.add_argument("--check", action="store_true", help="only check, and change nothing")
    action.add_argument("--uninstall", action="store_true", help="remove the node; its data stays")
    action.add_argument("--rollback", action="store_true", help="return to the previous release")
    # `pulumi up` requests one phase at a time, and reads its result as JSON.
    action.add_argument(
        "--phase", choices=("prepare", "secrets", "activate"), help=argparse.SUPPRESS
    )
    parser.add_argument("--force", action="store_true", help="also if that undoes a rollback")
    parser.add_argument("--end-jobs", action="store_true", help="also if that ends training")
    parser.add_argument(
        "--leave-data", action="store_true", help="also if the old leader's data does not arrive"
    )
    parser.add_argument(
        "--allow-downgrade", action="store_true", help="also if a newer version is installed here"
    )
    parser.add_argument("--claim-hosts", action="store_true", help="also if another stack has it")
    return parser.parse_args()


def run(options: argparse.Namespace) -> None:
    if os.geteuid() != 0:
        raise InstallError("this needs root: sudo sh install.sh")
    root = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
    folder = NodeFolder(root, options.allow_downgrade, options.claim_hosts)
    folder.verify()
    preflight.check_format(folder)
    preflight.check_manager(folder)
    os.chdir("/")  # Subprocesses of the daemon's user may have no access to the current folder.
    with tempfile.TemporaryDirectory() as modules:
        folder.unpack_agent(modules)
        sys.path.insert(0, modules)
        import steps

        steps.check_stack(folder)
        if options.phase:
            print(json.dumps(steps.perform(folder, options.phase)))
        elif options.uninstall:
            steps.uninstall(folder, options.end_jobs)
        elif options.rollback:
            steps.roll_back(folder, options.end_jobs)
        else:
            steps.install(
                folder, options.end_jobs, options.check, options.force, options.leave_data
            )


def main() -> int:
    options = parse_options()
    os.umask(0o022)
    try:
        run(options)
    except (InstallError, OSError) as error:
        print(f"error: {error}", file=sys.stderr)
        if options.phase:
            reason = str(error).replace("\n", ". ")
            print(json.dumps({"phase": options.phase, "ok": False, "error": reason}))
        return 1
    except KeyboardInterrupt:
        print("interrupted; run it again to finish", file=sys.stderr)
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
