"""Only a header that is a table may be as long as a .c file."""

import lint
import pytest


def macro(name, length):
    return f"#define {name} \\\n" + "    X(row) \\\n" * (length - 2) + "    X(last)\n"


def declarations(length):
    return "int function(void);\n" * length


@pytest.mark.parametrize("name, text, exceeded", [
    ("plain.h", declarations(200), []),
    ("plain.h", declarations(201), [200]),
    ("table.h", macro("OPTIONS(X)", 600), []),
    ("table.h", macro("OPTIONS(X)", 601), [600]),
    ("table_with_sql.h", macro("MIGRATION", 101) + macro("STATEMENTS(X)", 50) + declarations(150), []),
    ("half_a_table.h", macro("OPTIONS(X)", 150) + declarations(150), [200]),
    ("long_macro.h", macro("CHECK(value)", 201), [200]),
    ("source.c", declarations(600), []),
    ("source.c", declarations(601), [600]),
], ids=lambda value: f"{value.count(chr(10))} lines" if "\n" in value else None)
def test_the_limit_of_a_file_depends_on_its_contents(name, text, exceeded, tmp_path, monkeypatch):
    (tmp_path / name).write_text(text)
    monkeypatch.setattr(lint, "files", lambda *arguments: [tmp_path / name])

    assert [limit for _, limit, _ in lint.file_length()] == exceeded
