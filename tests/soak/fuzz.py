"""scripts/soak fuzz [MINUTES]: builds the fuzzers, and divides the CPU time equally among them."""

import argparse
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "house"))
import closed_pipe  # noqa: E402
import fuzzing  # noqa: E402
import stages  # noqa: E402


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/soak fuzz")
    parser.add_argument("minutes", nargs="?", type=int, default=120, help="CPU time of all fuzzers together (default: 120)")
    minutes = parser.parse_args().minutes
    if minutes < 1:
        parser.error("the time must be at least 1 minute")
    print(f"Building the fuzzers, and running them for {minutes} min of CPU time. The logs are in {stages.LOGS}.", flush=True)
    try:
        outcome = stages.run_fuzzers("build-fuzz", minutes * 60 / len(fuzzing.names()), verbose=True)
    except KeyboardInterrupt:
        return 130
    print(f"{outcome.output}{outcome.passed} passed, {outcome.failed} failed")
    return 1 if outcome.failed else 0


if __name__ == "__main__":
    sys.exit(closed_pipe.run(main))
