"""The command helenus, which passes its arguments to the program."""

import os
import signal
import subprocess
import sys

from ._program import VARIABLE, HelenusError, cannot_run, program


def main() -> None:
    """Run the program, and exit with its exit code."""
    try:
        command = [program(), *sys.argv[1:]]
    except HelenusError as error:
        sys.exit(f"helenus: {error}")
    # A node would take the variable for a setting. And if the variable names this very command, the command would call itself forever.
    os.environ.pop(VARIABLE, None)
    try:
        if os.name != "nt":
            os.execvp(command[0], command)
        # Windows cannot replace a process. The program gets Ctrl-C from the console, and decides whether to end.
        signal.signal(signal.SIGINT, lambda *_: None)
        sys.exit(subprocess.call(command))
    except OSError as error:
        sys.exit(f"helenus: {cannot_run(command[0], error)}")


if __name__ == "__main__":
    main()
