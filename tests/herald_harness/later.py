"""The Herald that comes after this one: the same sources, in which every format that has a version has the next one.

    later(folder): the few files that say so, changed ──► compiled as the build folder of `binary()` does ──► linked before
                   its libraries, where they take the place of their twins ──► folder/heraldd"""

import re
import shlex
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from .server import ROOT, binary

VERSION = "99.0.0"
# Changed first, and seen by what is compiled then. Changes that only the next one knows: the new hash of a password, a
# session.
FORMATS = {
    "src/cluster/log/order_batch.h": (r"(#define BATCH_LEVEL +)(\d+)", lambda old: f"{old[1]}{int(old[2]) + 1}"),
    "src/cluster/log/order_batch.c": (r"(uint8_t batch_level_of\(enum change_kind kind\) \{\n)",
                                      lambda old: f"{old[1]}    if (kind == CHANGE_RENEW || kind == CHANGE_SESSION_ADD)\n"
                                                  "        return BATCH_LEVEL;\n"),
    "src/store/store.h": (r"(#define STORE_SCHEMA_VERSION )(\d+)", lambda old: f"{old[1]}{int(old[2]) + 1}"),
    "src/store/schema.c": (r"(\} migrations\[\] = \{.*?)\n\};",
                           lambda old: old[1] + '{STORE_SCHEMA_VERSION, "CREATE TABLE later (id INTEGER) STRICT;"},};'),
}
COMPILED = ("cluster/log/order_batch", "cluster/members/member_report", "cluster/log/propose", "cluster/log/order_replica",
            "cluster/members/member_presence", "daemon/main", "daemon/membership", "http/ops/metrics", "store/digest",
            "store/schema")


def _change(folder, edits, compiled):
    for name in {*edits, *(f"src/{stem}.c" for stem in compiled)}:
        text = (ROOT / name).read_text(encoding="utf-8")
        if name in edits:
            text, found = re.subn(*edits[name], text, count=1, flags=re.S)
            assert found, f"{name} is not as the test knows it"
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")


def _compile(words, name, folder):
    """By the command that the build folder has for that file. The object."""
    made = (folder / name).with_suffix(".o")
    words = [re.sub(r'(-DHERALD_VERSION=)"[^"]*"', rf'\1"{VERSION}"', word) for word in words]
    for flag in ("-MQ", "-MF"):  # what it depends on is written down for the real one
        del words[words.index(flag):words.index(flag) + 2]
    words[words.index("-o") + 1], words[-1] = str(made), str(folder / name)
    compiler = next(at for at, word in enumerate(words) if word.startswith("-"))
    words[compiler:compiler] = ["-I", str(folder / "src")]
    subprocess.run([word for word in words if word not in ("-MD", "-Werror")], cwd=binary().parent, check=True)
    return str(made)


def later(folder, edits=FORMATS, compiled=COMPILED):
    """Its path. With other edits it is any other Herald than this one."""
    build = binary().parent
    if not (build / "build.ninja").exists():
        pytest.skip("heraldd is not in its build folder")
    told = subprocess.run(["ninja", "-t", "commands", "heraldd"], cwd=build, text=True, capture_output=True, check=True)
    steps = [shlex.split(line) for line in told.stdout.splitlines()]
    compiling = {name: step for step in steps for name in (f"src/{stem}.c" for stem in compiled)
                 if step[-1].endswith(f"/{name}")}
    assert len(compiling) == len(compiled), f"not built: {[*compiled]}"
    _change(folder, edits, compiled)
    with ThreadPoolExecutor() as threads:
        made = [*threads.map(lambda one: _compile(one[1], one[0], folder), compiling.items())]
    linking = [word for word in steps[-1] if not word.endswith("main.c.o")]
    at = linking.index("-o")
    linking[at + 1:at + 2] = [str(folder / "heraldd"), *made]
    subprocess.run(linking, cwd=build, check=True)
    return folder / "heraldd"
