"""The pictures of the page in docs/pictures, of people who are made up for them. No test: it runs when it is named
(tests/README.md)."""

from herald_harness import Http, admin, control
from herald_harness.browser import Driver
from herald_harness.cluster import Cluster
from herald_harness.rooms import Person, Pupil
from herald_harness.server import ROOT

PEOPLE = {"ada": "Ada Anchor", "bo": "Bo Buoy", "carl": "Carl Capstan", "dora": "Dora Deck", "emil": "Emil Ebb",
          "fay": "Fay Ferry", "gil": "Gil Gull", "harbour": "Harbour Office"}
GROUPS = {"7b": ("ada", "carl", "dora", "emil", "gil", "harbour"), "Boats": ("ada", "bo", "carl"), "Choir": ("carl", "fay")}
SECRET = "made up for a picture"
IN_ROOMS = [
    ("7b", "harbour", "Good morning, 7b! We begin with the **tide table** on page 12."),
    ("7b", "dora", "Is high water at 11:40 or at 12:40? My table says both."),
    ("7b", "harbour", "At 11:40. The other column has summer time."), ("Boats", "bo", "The blue one has a new rope."),
    ("7b", "ada", "Boats leave at ten, then. The list: https://harbour.example/7b/outing"),
    ("Boats", "ada", "Thank you, Bo."), ("7b", "dora", "I take the oars. @carl, can you bring the long ladder?")]
# This message replies to the one before it, and is the last that Carl has read.
REPLY = 2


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
    ask("PUT", f"/v1/groups/{uuids['7b']}/members/{uuids['harbour']}", {"moderator": True})
    ask("PUT", "/v1/settings/herald.name", b"Harbour School")
    ask("PUT", "/v1/topic?to=7b", {"topic": "Outing on Friday"})
    ask("POST", "/v1/rooms", {"name": "Surprise party", "private": True}, user=("carl", SECRET))
    ids = []
    for number, (room, login, text) in enumerate(IN_ROOMS):
        note = {"type": "Note", "content": text} | ({"inReplyTo": f"log.rooms/{ids[-1]}"} if number == REPLY else {})
        ids.append(ask("POST", f"/v1/activities?to={room}", {"object": note}, user=(login, SECRET))["id"])
    ask("PUT", "/v1/read?to=7b", {"id": ids[REPLY]}, user=("carl", SECRET))
    for login in ("bo", "fay"):
        sent = ask("POST", "/v1/activities?with=carl", {"object": {"type": "Note", "content": "Hello"}}, user=(login, SECRET))
        if login == "bo":
            ask("PUT", "/v1/read?with=bo", {"id": sent["id"]}, user=("carl", SECRET))
    for login in ("ada", "dora", "harbour"):
        start.keep(Pupil.staying(first, Person(login, SECRET, uuids[login])))

    with Driver() as driver:
        def sign_in(login, place="", **more):
            window = driver.open(f"http://127.0.0.1:{first.http_port}/#{place}", **more)
            window.type("[name=login]", login)
            window.type("[name=password]", SECRET)
            window.press("Sign in")
            window.find(".composer textarea")
            return window

        def take(window, name):
            window.run("document.documentElement.style.overflow = 'hidden'")  # no bar to scroll by
            # A message under the pointer would show its quick reactions, which need an emoji font.
            window.tell("Input.dispatchMouseEvent", type="mouseMoved", x=0, y=0)
            window.picture(ROOT / "docs" / "pictures" / f"{name}.webp")
        window = sign_in("carl", f"stream?room={uuids['7b']}", width=1280, height=680)
        window.reads("I take the oars.")
        window.reads("Online · 4")
        window.type(".composer textarea", "Yes, I will")
        take(window, "stream")
        window = sign_in("harbour", width=1280, height=780)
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
