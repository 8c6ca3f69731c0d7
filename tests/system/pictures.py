"""The pictures of the page in docs/pictures, of people who are made up for them. No test: it runs when it is named
(tests/README.md)."""

from browser import Driver
from herald_harness import Http, admin, control
from herald_harness.cluster import Cluster
from herald_harness.server import ROOT

PEOPLE = {"ada": "Ada Anchor", "bo": "Bo Buoy", "carl": "Carl Capstan", "dora": "Dora Deck", "emil": "Emil Ebb",
          "fay": "Fay Ferry", "gil": "Gil Gull", "harbour": "Harbour Office"}
GROUPS = {"7b": ("ada", "carl", "dora", "harbour"), "Boats": ("ada", "bo", "carl"), "Choir": ("carl", "fay")}
SECRET = "made up for a picture"
SAID = [
    ("harbour", "Good morning! High water is at 11:40 today."), ("tide-gauge", 3.38), ("tide-gauge", 3.41), ("tide-gauge", 3.42),
    ("ada", "The north gate opens at six."), ("ada", "Bring the long ladder, please."), ("bo", "Boats leave at ten, then?"),
    ("ada", "At ten. The tide table: https://harbour.example/tides"), ("anonymous", "Thank you!")]
IN_ROOMS = [
    ("7b", "harbour", "Good morning, 7b! We begin with the tide table on page 12."),
    ("7b", "dora", "Is high water at 11:40 or at 12:40? My table says both."),
    ("7b", "harbour", "At 11:40. The other column has summer time."), ("Boats", "bo", "The blue one has a new rope."),
    ("7b", "ada", "Boats leave at ten, then. Who takes what?"), ("7b", "ada", "The list: https://harbour.example/7b/outing"),
    ("Boats", "ada", "Thank you, Bo."), ("7b", "dora", "I take the oars.")]


def test_the_pictures_of_the_page(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    first = cluster.found(name="Harbour School")
    cluster.grow(3)
    cluster.await_voters(3)
    token, uuids = admin(first), {}

    def ask(method, path, body=None, **who):
        with Http(first) as http:
            answer = http.request(method, path, body, **(who or {"token": token}))
        assert answer.status < 300, answer
        return answer.json if answer.body else None
    for login, name in [*PEOPLE.items(), ("tide-gauge", "")]:
        uuids[login] = ask("POST", "/v1/identities", {"login": login, "name": name, "password": SECRET})["uuid"]
    assert control(first, command="admin_add", login="harbour")["ok"]
    for group, logins in GROUPS.items():
        uuid = uuids[group] = ask("POST", "/v1/groups", {"name": group})["uuid"]
        for login in logins:
            ask("PUT", f"/v1/groups/{uuid}/members/{uuids[login]}", {})
    talker = first.anonymous()
    for login, what in SAID:
        activity = {"object": {"type": "Note", "mediaType": "text/plain", "content": what}} if isinstance(what, str) else \
            {"type": "Update", "object": {"name": f"Water level {what} m"}}
        if login == "anonymous":
            talker.publish(activity)
        else:
            ask("POST", "/v1/activities", activity, user=(login, SECRET))
    for room, login, text in IN_ROOMS:
        ask("POST", f"/v1/activities?to={room}", {"object": {"type": "Note", "content": text}}, user=(login, SECRET))

    with Driver() as driver:
        def sign_in(login, place="", **more):
            window = driver.open(f"http://127.0.0.1:{first.http_port}/#{place}", **more)
            window.type("[name=login]", login)
            window.type("[name=password]", SECRET)
            window.press("Sign in")
            window.find(".write textarea")
            return window

        def take(window, name):
            window.run("document.documentElement.style.overflow = 'hidden'")  # no bar to scroll by
            window.picture(ROOT / "docs" / "pictures" / f"{name}.webp")
        window = sign_in("carl", f"stream?room={uuids['7b']}", width=1280, height=620)
        window.reads("I take the oars.")
        window.type(".write textarea", "I take the ")
        take(window, "stream")
        window = sign_in("harbour", width=1280, height=720)
        window.press("Users")
        window.click("tbody tr:nth-child(3) a")
        window.find("aside .form")
        take(window, "people")
        cluster.kill(2)
        window.press("Servers")
        window.find(".tree a.away")
        window.click(".tree a.away")
        window.look(1280, 620)
        take(window, "servers")
