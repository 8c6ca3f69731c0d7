"""Follows docs/tutorial.md. The steps are in the harness, because tests/system/web/pictures.py takes pictures of them."""

import re

from herald_harness.tutorial_reader import PAGE, follow_tutorial


def test_the_tutorial_runs_as_written(tmp_path):
    pictures = []
    follow_tutorial(tmp_path, lambda window, name: pictures.append(name))
    assert pictures == re.findall(r"pictures/tutorial-(\w+)\.webp", PAGE)
