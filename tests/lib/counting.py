"""A client that writes numbered keys, and keeps account of all that it sees."""
import threading
import time
from collections.abc import Callable

from .resp import Client, ReplyError


class CountingWriter:
    """If its connection is closed, it opens another and sends the request again, as libraries do.
    That is a `reconnection`. It is an error only if the request had run already."""

    def __init__(self, connect: Callable[[], Client], every_s: float = 0.005) -> None:
        self.connect, self.every_s = connect, every_s
        self.acknowledged: list[int] = []
        self.errors: list[str] = []
        self.reconnections, self.longest_s = 0, 0.0
        self._client: Client | None = None
        self._is_over = threading.Event()
        self._wants_connection = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def __enter__(self) -> "CountingWriter":
        return self

    def __exit__(self, *_: object) -> None:
        self._is_over.set()
        self._thread.join()

    def reconnect(self) -> None:
        """Makes it open a new connection before its next request, as after a change of password."""
        self._wants_connection.set()

    def lost(self) -> list[int]:
        """The acknowledged writes that are not there."""
        numbers = list(self.acknowledged)
        with self.connect() as client:
            values = [value for first in range(0, len(numbers), 1000) for value in
                      client.pipeline([("GET", f"w{n}") for n in numbers[first:first + 1000]])]
        refused = [value for value in values if isinstance(value, ReplyError)]
        assert not refused, f"{len(refused)} keys could not be read: {refused[0]}"
        return [number for number, value in zip(numbers, values) if value != str(number).encode()]

    def take_report(self) -> tuple[list[str], int, float]:
        """Returns the errors, the reconnections and the longest request since the last call."""
        report = self.errors, self.reconnections, self.longest_s
        self.errors, self.reconnections, self.longest_s = [], 0, 0.0
        return report

    def _drop(self) -> None:
        if self._client:
            self._client.close()
        self._client = None

    def _write(self, number: int) -> object:
        self._client = self._client or self.connect()
        return self._client.call("SET", f"w{number}", number, "NX")

    def _write_once(self, number: int) -> object:
        try:
            return self._write(number)
        except ConnectionError:
            if not self._client:
                raise
            self._drop()
            self.reconnections += 1
            return self._write(number)

    def _run(self) -> None:
        number = 0
        while not self._is_over.wait(self.every_s):
            if self._wants_connection.is_set():
                self._wants_connection.clear()
                self._drop()
            number += 1
            began = time.monotonic()
            try:
                if self._write_once(number) == "OK":
                    self.acknowledged.append(number)
                else:
                    self.errors.append(f"write {number} has run twice")
            except (OSError, ReplyError) as error:
                self.errors.append(f"{time.strftime('%H:%M:%S')} {error!r}")
                self._drop()
            self.longest_s = max(self.longest_s, time.monotonic() - began)
        self._drop()
