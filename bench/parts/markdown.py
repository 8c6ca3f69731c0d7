"""scripts/bench markdown: builds and runs markdown.c."""

import argparse
import subprocess
import sys

from shared.common import BUILD, ROOT, Failed, build


def main(words: list[str]) -> int:
    argparse.ArgumentParser(prog="scripts/bench markdown", description="measures the server's Markdown parser").parse_args(words)
    try:
        build("bench/bench_markdown")
    except Failed as failure:
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    return subprocess.run([ROOT / BUILD / "bench/bench_markdown"], check=False).returncode
