"""Compares 100 starts through the package with 100 starts of the plain program, in alternation."""

import statistics
import subprocess
import time

import helenus


def through_package() -> float:
    began = time.perf_counter()
    with helenus.start():
        return time.perf_counter() - began


def plain() -> float:
    command = [helenus.program(), "start", "--memory", "--port", "0", "--admin-port", "0"]
    began = time.perf_counter()
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as node:
        try:
            assert node.stderr and any(b"Startup complete" in line for line in node.stderr)
            return time.perf_counter() - began
        finally:
            node.kill()


if __name__ == "__main__":
    package, program = (statistics.median(times) * 1000 for times in zip(*[(through_package(), plain()) for _ in range(100)]))
    print(f"Python: median start {package:.1f} ms, helenus start --memory {program:.1f} ms, ratio {package / program:.2f}")
    assert package <= 2 * program
