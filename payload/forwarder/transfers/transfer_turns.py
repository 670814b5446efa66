"""Lets only a few requests run at a time, in the order of their arrival."""

from __future__ import annotations

import asyncio


class Turns:
    """Acts as a semaphore with a limit for each node, so that a slow node cannot take all slots."""

    def __init__(self, max_turns: int, max_per_node: int) -> None:
        self._max_turns, self._max_per_node = max_turns, max_per_node
        self._holders: list[str] = []
        self._waiting: dict[asyncio.Future[None], str] = {}

    async def take(self, node: str, seconds: float) -> bool:
        """Waits for a slot (a turn). Returns False if none becomes free within `seconds`."""
        turn: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._waiting[turn] = node
        self._hand_out()
        try:
            await asyncio.wait([turn], timeout=seconds)
        except asyncio.CancelledError:
            if turn.done():
                self.give_back(node)
            raise
        finally:
            self._waiting.pop(turn, None)
        return turn.done()

    def give_back(self, node: str) -> None:
        self._holders.remove(node)
        self._hand_out()

    def _hand_out(self) -> None:
        while len(self._holders) < self._max_turns:
            for turn, node in self._waiting.items():
                if self._holders.count(node) < self._max_per_node:
                    self._holders.append(node)
                    turn.set_result(None)
                    break
            else:
                return
            del self._waiting[turn]
