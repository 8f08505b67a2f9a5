"""The client of helenus test-server, whose protocol is described in docs/test-protocol.md."""

import contextlib
import subprocess
import threading
from urllib.parse import quote

from ._program import ADVICE, HelenusError, cannot_run, program


class Server:
    """One process of the program. Its methods may be called from any thread."""

    def __init__(self) -> None:
        self._path = program()
        try:
            self._process = subprocess.Popen([self._path, "test-server"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        except OSError as error:
            raise cannot_run(self._path, error) from error
        assert self._process.stdin and self._process.stdout
        self._input, self._output = self._process.stdin, self._process.stdout
        self._lock = threading.RLock()
        self._log: list[str] = []
        self._answered = False

    def ask(self, *words: str) -> str:
        """Send a request, and return its result."""
        with self._lock:
            if self._input.closed:
                raise HelenusError("The database has stopped.")
            try:
                status, text = self._exchange(" ".join(quote(word, errors="surrogateescape") for word in words))
            except BaseException:
                self.end()  # after an interruption, the next request would get this request's answer
                raise
        if status == "error":
            raise HelenusError(text)
        return text

    def _exchange(self, request: str) -> tuple[str, str]:
        with contextlib.suppress(OSError):  # if the process has ended, its output says why
            self._input.write(f"{request}\n".encode())
            self._input.flush()
        for raw in self._output:
            line = raw.decode(errors="replace").rstrip("\r\n")
            status, _, text = line.partition(" ")
            if status in ("ok", "error"):
                self._answered = True
                return status, text
            self._log.append(text if status == "log" else line)
        advice = "" if self._answered else f" {ADVICE}"
        raise HelenusError("\n".join([f"{self._path} has ended with code {self._process.wait()}.{advice}", *self._log]))

    def log(self) -> str:
        """Return the log so far, even if the process has ended."""
        with self._lock:
            with contextlib.suppress(HelenusError):
                self.ask("log")
            return "\n".join(self._log)

    def stop(self) -> None:
        """Stop the database cleanly, unless it has stopped already."""
        with self._lock:
            try:
                if not self._input.closed:
                    self.ask("stop")
            finally:
                self.end()

    def end(self) -> None:
        """End the process at once."""
        with contextlib.suppress(OSError):  # an unsent request no longer matters
            self._input.close()
        self._output.close()
        self._process.kill()
        self._process.wait()
