"""The lint rule that finds refusals without the mark TRANSLATABLE."""

import pytest
import refusals
from sources import files


def findings(folder, body, header=""):
    (folder / "room.h").write_text(f"#pragma once\n{header}\n")
    (folder / "room.c").write_text(f"static enum outcome join(struct edit *edit,\n    int user) {{\n    {body}\n}}\n")
    return [f"{path.name}:{line}" for path, line, _ in refusals.unmarked(sorted(folder.iterdir()))]


@pytest.mark.parametrize("body, header, place", [
    ('return refuse(edit, TEXT);', "", "room.c:3"),
    ('log_info("a user joins");\n    answer->refusal = TEXT;', "", "room.c:4"),
    ('return check(edit, user ? TRANSLATABLE("you are muted") : TEXT);', "", "room.c:3"),
    ("return check(edit, FULL);", "#define FULL \\\n    TEXT", "room.h:3"),
    ("return check(edit, full);", "static const char full[] = TEXT;", "room.h:2")])
def test_a_refusal_is_reported_until_it_is_marked(tmp_path, body, header, place):
    text = '"the room is full; " "ask an admin"'
    for written, expected in (text, [place]), (f"TRANSLATABLE({text})", []):
        assert findings(tmp_path, body.replace("TEXT", written), header.replace("TEXT", written)) == expected


@pytest.mark.parametrize("body", ['// "the room is full"', 'err_set(err, ERR_IO, "cannot read; try %s", "once more");',
                                  'run("DELETE FROM rooms");', 'find("herald.rooms", \'"\', "on");'])
def test_other_texts_need_no_mark(tmp_path, body):
    assert findings(tmp_path, body, '#define UNUSED "no function refuses with this"') == []


def test_the_rule_notices_the_loss_of_any_mark_in_the_store(tmp_path):
    marks = 0
    for path in files(["src/store/messages", "src/store/files"], ".c", ".h"):
        if path.stem != "webhooks":
            marks += path.read_text().count("TRANSLATABLE(")
            (tmp_path / path.name).write_text(path.read_text().replace("TRANSLATABLE(", "("))
    assert len(list(refusals.unmarked(list(tmp_path.iterdir())))) == marks > 0
