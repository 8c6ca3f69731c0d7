"""Tests the limits on the work that a small import file can cause."""

import pytest
from herald_harness import Http, admin, new_name
from herald_harness.importer import Importer
from herald_harness.workbooks import inline, ods, paragraphs, xlsx


def row(cells, count=1):
    return f'<t:table-row t:number-rows-repeated="{count}">{cells}</t:table-row>'


def groups(count):
    return ";".join(f"group-{i}" for i in range(count))


def nested_merges():
    anchors = "".join(f"a{i + 1}: &a{i + 1} {'{<<: ' * 10}*a{i}{'}' * 10}\n" for i in range(26))
    return f"a0: &a0 {{}}\n{anchors}users:\n  ida: {{displayname: Ida, <<: *a26}}\n"


HEADER = row(paragraphs("login", "groups"))
DISCARDED = '<t:table-cell o:value-type="error"><x:p><x:s x:c="16000000"/></x:p></t:table-cell>'
EXCESSIVE = {
    "discarded.ods": (lambda: ods(HEADER + row(DISCARDED * 7)), "16 MiB of text; save the sheet as CSV"),
    "no-rows.ods": (lambda: ods(HEADER + row(paragraphs("ida"), 0)), "damaged"),
    "repeats.ods": (lambda: ods(HEADER + row(paragraphs("ida"), 65_538)), "65536 rows that repeat the row above; delete"),
    "elements.ods": (lambda: ods(HEADER + "<a/>" * 3_000_000), "3000000 XML elements"),
    "groups.ods": (lambda: ods(HEADER + row(paragraphs("ida", groups(1000)), 900)), "too many group names"),
    "accents.ods": (lambda: ods(HEADER + row(paragraphs("a" + "\u0301" * 120 + "\u0316" * 120), 900)), "too many accents"),
    "far.xlsx": (lambda: xlsx(f'<row>{inline("login")}</row><row r="1048577">{inline("ida")}</row>'), "1048576 rows"),
    "groups.csv": (lambda: f"login,groups\nida,{groups(1001)}\n", "more than 1000 groups"),
    "groups.ldif": (lambda: f"dn: cn=a\ncn: {'a' * 9000}\n" + "memberUid: ida\n" * 900 + "\ndn: uid=ida\nuid: ida\n",
                    "too many group names"),
    "empty.jsonl": (lambda: "{}\n" * 3000, "too many records lack a usable login"),
    "merges.yml": (nested_merges, "more than 256 levels deep"),
}


@pytest.mark.parametrize("way", ["command", "http"])
@pytest.mark.parametrize("name", EXCESSIVE)
def test_a_file_past_a_limit_is_refused(shared, home, tmp_path, way, name):
    importer, (content, expected) = Importer(way, shared, home, tmp_path), EXCESSIVE[name]
    accepted, report = importer(name, content())
    assert not accepted and expected in report, report[-500:]
    assert importer.user("ida") is None


def preview(server, name, content):
    with Http(server) as http:
        return http.post(f"/v1/import?preview=true&file={name}", content, token=admin(server)).json


def test_files_at_the_limits_are_accepted(shared):
    login = new_name()
    for content in (ods(HEADER + row(paragraphs(login)) + row('<t:table-cell t:number-columns-repeated="16384"/>', 16_777_214)),
                    ods(HEADER + row(paragraphs(login)) + row(paragraphs("<x:s/>"), 70_000)),
                    xlsx(f'<row>{inline("login")}</row><row r="1048576">{inline(login)}</row>'),
                    f"login,groups\n{login},{groups(1000)};{groups(300)}\n".encode()):
        result = preview(shared, "users", content)
        assert (result["made"], result["refused"], result.get("trouble")) == (1, 0, None)
    assert ";".join(result["first"][0]["groups"]) == groups(1000)


def test_the_groups_at_the_end_of_an_ldif_file_count_towards_its_size(shared, home, tmp_path):
    users = "".join(f"dn: uid=u{i},dc=x\nobjectClass: inetOrgPerson\nuid: u{i}\n\n" for i in range(600))
    members = "".join(f"memberUid: u{i}\n" for i in range(600))
    names = [f"{'department' * 5}-{i}" for i in range(150)]
    path = tmp_path / "users.ldif"
    path.write_text(users + "".join(f"dn: cn={name},dc=x\nobjectClass: posixGroup\ncn: {name}\n{members}\n" for name in names))
    done = Importer("command", shared, home, tmp_path).command(path, "--dry-run")
    assert done.returncode == 0, done.stderr[-500:]


def test_long_runs_of_whitespace_or_attributes_get_a_response(shared):
    """A quadratic loop needs minutes for each of these files."""
    assert "no users found" in preview(shared, "users.json", b"{" + b"\n" * 1_000_000)["trouble"]
    cell = "<t:table-cell " + " ".join(f'a{i}=""' for i in range(30_000)) + "/>"
    assert "trouble" not in preview(shared, "users.ods", ods(HEADER + row(cell * 8)))


@pytest.mark.long
def test_a_workbook_with_far_more_records_than_bytes_is_refused(shared):
    content = xlsx(f'<row>{inline("login")}</row>' + "<row><c><v>1</v></c></row>" * 160_000)
    assert "too many records for its size" in preview(shared, "users.xlsx", content)["trouble"]


def test_the_response_shortens_a_huge_login(shared):
    assert preview(shared, "users.csv", f"login\n{'名' * 5000}\n".encode())["lines"][0]["login"] == "名" * 85
