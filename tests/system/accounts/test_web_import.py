"""Lists of people over HTTP: what a file is taken for, and who of it is made."""

import pytest

from herald_harness import Http, Server, admin, new_name

pytestmark = pytest.mark.open
MOST = 1 << 20  # bytes of a list


@pytest.fixture(scope="module")
def roll(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("import") / "data")
    server.token = admin(server)
    yield server
    server.finish()


@pytest.fixture
def http(roll):
    with Http(roll) as connection:
        connection.token = roll.token
        yield connection


def send(http, text, query="", status=200):
    body = text if isinstance(text, bytes) else text.encode()
    answer = http.request("POST", f"/v1/import?{query}", body, token=http.token)
    assert answer.status == status, answer
    return answer.json


def bring(http, text):
    """All of it, in as many pieces as the server takes: made, present, refused."""
    counts, after = [0, 0, 0], ""
    while after is not None:
        piece = send(http, text, after and f"after={after}")
        counts = [count + piece[name] for count, name in zip(counts, ("made", "present", "refused"), strict=True)]
        after = piece["next"]
    return tuple(counts)


def find(http, login):
    return http.request("GET", f"/v1/identities?login={login}&groups=true", token=http.token).json


def test_a_preview_tells_what_the_file_is_taken_for_and_makes_nobody(http):
    ann, bo, group = new_name("ann"), new_name("bo"), new_name("7b")
    text = (f"username;First Name;Surname;Password;House;groups\r\n{ann};Ann;Lee;Secret-7;North;{group}\r\n"
            f"{bo};Bo;Berg;;Pier;\r\nvan der Berg;Jan;Berg;;Pier;\r\n{ann};Anna;Lee;;;\r\n")
    seen = send(http, text, "preview=true&file=class.csv")
    assert seen["separator"] == ";"
    assert [(one["name"], one.get("is")) for one in seen["columns"]] == [
        ("username", "login"), ("First Name", "first_name"), ("Surname", "last_name"), ("Password", "password"), ("House", None),
        ("groups", "groups")]
    assert seen["first"][0] == {"login": ann, "name": "Ann Lee", "first_name": "Ann", "last_name": "Lee", "email": "",
                                "groups": [group], "password": True}
    assert (seen["made"], seen["present"], seen["refused"], seen["no_password"], seen["next"]) == (2, 0, 2, 1, None)
    assert [one["line"] for one in seen["lines"]] == [4, 5]
    assert seen["lines"][0]["login"] == "van der Berg" and "white space" in seen["lines"][0]["why"]
    assert "line 2" in seen["lines"][1]["why"]
    assert "Secret-7" not in str(seen)
    assert find(http, ann)["status"] == 404


def test_who_is_in_a_list_is_made_with_groups_and_a_second_time_nobody_is(http):
    ann, bo, group = new_name("ann"), new_name("bo"), new_name("7b")
    text = f"login,name,password,groups\n{ann},Ann Lee,Secret-7,{group}\n{bo},Bo Berg,,{group}; {group}-all\n"
    assert bring(http, text) == (2, 0, 0)
    assert find(http, ann)["groups"] == [group] and find(http, bo)["groups"] == [group, f"{group}-all"]
    assert http.request("GET", "/v1/groups", user=(ann, "Secret-7")).status == 200
    assert bring(http, text) == (0, 2, 0)


def test_who_has_the_login_by_another_name_is_told_of(http):
    ann = new_name("ann")
    send(http, f"login,name\n{ann},Ann Lee\n")
    for query in ("preview=true", ""):
        seen = send(http, f"login,name\n{ann},Ann Berg\n", query)
        (line,) = seen["lines"]
        assert (line["line"], line["login"]) == (2, ann) and f'{ann}, "Ann Lee" to "Ann Berg": herald user modify' in line["why"]


def test_a_column_that_has_no_known_name_can_be_chosen(http):
    one = new_name("jo")
    text = f"Kürzel;Wer;Groups\n{one};Jo Ä;\n"
    seen = send(http, text, "preview=true")
    assert seen["columns"] == [{"name": "Kürzel"}, {"name": "Wer"}, {"name": "Groups", "is": "groups"}]
    assert "columns" in seen["trouble"] and seen["made"] == 0
    seen = send(http, text, "preview=true&columns=login%3DK%C3%BCrzel%2Cname%3DWer")
    assert seen["first"][0]["name"] == "Jo Ä" and seen["made"] == 1
    seen = send(http, text.encode("cp1252"), "preview=true&encoding=windows-1252&columns=login%3DK%C3%BCrzel%2Cname%3DWer")
    assert seen["first"][0]["name"] == "Jo Ä"


def test_json_and_ldif_are_read_by_the_name_of_the_file(http):
    one = new_name("jo")
    assert send(http, f'[{{"username": "{one}"}}, {{"username": "{one}2"}}]', "preview=true&file=a.json")["made"] == 2
    assert send(http, f"dn: uid={one}\nobjectClass: person\nuid: {one}\ncn: Jo\n", "preview=true&file=a.LDIF")["made"] == 1


def test_a_long_list_goes_on_where_the_answer_before_ended(http):
    base = new_name("p")
    text = "login,name,password\n" + "".join(f"{base}{i},P {i},password {i}\n" for i in range(400))  # over a second of argon2id
    first = send(http, text)
    assert 0 < first["made"] < 400 and first["next"]
    second = send(http, text, f"after={first['next']}")
    assert second["made"] > 0 and second["present"] == 0
    seen = send(http, text, "preview=true")
    assert (seen["made"], seen["present"]) == (400 - first["made"] - second["made"], first["made"] + second["made"])


def test_what_cannot_be_read_is_refused_with_the_reason(http, roll):
    assert "spreadsheet" in send(http, b"PK\x03\x04....", "preview=true")["trouble"]
    for query, field in (("preview=1", "preview"), ("after=7", "after"), ("columns=x", "columns"), ("encoding=x", "encoding")):
        assert send(http, "login\na\n", query, status=400)["field"] == field
    assert http.request("POST", "/v1/import", b"login\na\n").status == 401
    long = "ü" * 60 + ";a"
    assert send(http, long, "preview=true")["columns"][0]["name"] == "ü" * 60


def test_a_list_that_is_too_long_is_refused_before_it_has_come(roll):
    with Http(roll) as http:
        http.send(f"POST /v1/import HTTP/1.1\r\nHost: herald\r\nAuthorization: Bearer {roll.token}\r\n"
                  f"Content-Length: {MOST + 1}\r\n\r\n")
        assert http.answer().status == 413
