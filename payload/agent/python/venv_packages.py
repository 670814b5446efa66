"""Makes the next venv, gives it its packages and its torch, and says what it was built from."""

from __future__ import annotations

from agent.journal import Failed, Held
from agent.paths import NEXT_SOURCE, NEXT_VENV, VENV
from agent.python import distributions, next_venv, requirements, runtime, runtime_switch, venv

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from agent.python.torch_choice import Choice
    from agent.python.torch_plan import Chooser


def new_record(wanted: runtime.Wanted, about: dict[str, Any]) -> dict[str, Any]:
    return {
        "base": {key: about[key] for key in ("path", "version", "lib", "system")},
        "interpreter": wanted.interpreter,
        "environment": wanted.environment,
        "searchPath": [],
    }


def requirement_fields(wanted: runtime.Wanted, asked: requirements.Requirements) -> dict[str, Any]:
    return {
        "digest": asked.digest(),
        "lines": asked.shown(),
        "sources": wanted.sources(asked.lines),
        "objects": wanted.local(asked).objects(),
    }


def populate_until_accepted(
    chooser: Chooser, live: runtime.VenvRecord, mirror: str | None
) -> dict[str, Any] | None:
    """Tries each choice of torch. Returns None if the one in use stays and nothing else is due."""
    while True:
        choice = chooser.choose()
        if choice.hold:
            raise Held(choice.hold)
        if (
            chooser.keeps_torch_in_use(choice)
            and live["base"]
            and not runtime.changes(chooser.wanted)
        ):
            return None
        try:
            record = populate(chooser, choice, live, mirror)
            if chooser.accepts(choice, record):
                is_for_torch = choice.replaced and not runtime.changes(chooser.wanted)
                return dict(record, torchAttempt=choice.attempt) if is_for_torch else record
        except Failed as error:
            if not chooser.can_go_on_after(choice, error):
                raise
        runtime_switch.discard()


def populate(
    chooser: Chooser, choice: Choice, live: runtime.VenvRecord, mirror: str | None
) -> dict[str, Any]:
    """Builds the next venv, and returns its record."""
    wanted, about, asked = chooser.wanted, dict(chooser.about), chooser.asked
    names, kept = requirements.names(asked.shown()), chooser.kept_packages(choice)
    # Copy the active venv only if nothing was dropped, as pip would leave that installed.
    is_superset = set(requirements.names(live["lines"])) <= set(names)
    is_same = bool(live["base"]) and chooser.is_same_python and chooser.has_same_sources
    may_copy = is_superset and is_same and not chooser.drops_own_torch(choice)
    former = set(live["lines"]) - set(asked.shown())
    is_complete = False
    if may_copy and next_venv.copy_venv(wanted, former, kept, mirror):
        is_complete = next_venv.install_changed(wanted, asked, live, mirror) and not choice.replaced
    else:
        venv.create(NEXT_VENV, wanted.interpreter, about, mirror, wanted.spec["user"])
        next_venv.take_over(kept)
    if asked.lines and not is_complete:
        next_venv.install_requirements(chooser, choice, mirror)
    next_venv.install_own(wanted, names, mirror)
    places = next_venv.search_path(wanted)
    found = distributions.find(places)
    tracked = distributions.with_dependencies(names, found)
    versions = {name: distributions.version(found[name]) for name in tracked}
    return dict(
        new_record(wanted, about),
        **requirement_fields(wanted, asked),
        versions={name: version for name, version in versions.items() if version},
        searchPath=[place.replace(NEXT_VENV, VENV, 1).replace(NEXT_SOURCE, "") for place in places],
    )
