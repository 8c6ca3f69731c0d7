"""The pictures of the page in docs/pictures, of people who are made up for them. No test: it runs when it is named
(tests/README.md)."""

import base64
from urllib.parse import urlsplit

from herald_harness import Http, control
from herald_harness.admin_page import PAGE_HEIGHT, signed_in, with_admin
from herald_harness.browser import Driver
from herald_harness.cluster import Cluster
from herald_harness.files import Files
from herald_harness.rooms import Person, Pupil
from herald_harness.server import ROOT
from herald_harness.tutorial_reader import follow_tutorial

PEOPLE = {"ada": "Ada Anchor", "bo": "Bo Buoy", "carl": "Carl Capstan", "dora": "Dora Deck", "emil": "Emil Ebb",
          "fay": "Fay Ferry", "gil": "Gil Gull", "harbour": "Harbour Office"}
GROUPS = {"7b": ("ada", "carl", "dora", "emil", "gil", "harbour"), "Boats": ("ada", "bo", "carl"), "Choir": ("carl", "fay")}
SECRET = "made up for a picture"
IN_ROOMS = [
    ("7b", "harbour", "Good morning, 7b! We begin with the **tide table** on page 12."),
    ("7b", "dora", "Is high water at 11:40 or at 12:40? My table says both."),
    ("7b", "harbour", "At 11:40.\n| Day | High water | Height |\n|---|---|--:|\n| Thursday | 10:55 | 3.1 m |\n"
                      "| Friday | **11:40** | 3.4 m |"),
    ("Boats", "bo", "The blue one has a new rope."),
    ("7b", "ada", "Boats leave at ten, then. This is our route:"),
    ("Boats", "ada", "Thank you, Bo."), ("7b", "dora", "- [x] Oars\n- [ ] The long ladder: @carl, can you bring it?")]
ALERT = {"color": "warning", "title": "Strong wind on Friday", "title_link": "https://weather.example.org/warnings",
         "fields": [{"title": "Wind", "value": "25 knots"}, {"title": "From", "value": "15:00"}]}
# This message replies to the one before it, and is the last that Carl has read.
REPLY = 2
WITH_PICTURE = 4
# Replies, each with the number of its root.
IN_THREADS = [(0, "carl", "Do we need a calculator?"), (0, "harbour", "No, a pencil will do."),
              (4, "carl", "Can we land on the sandbank?"), (4, "emil", "Only at low water."), (4, "ada", "On the way back, then")]
# These are drawn on a canvas: a width, a height, and pairs of a colour and an SVG path.
BOAT = [("#fff", "M47 14v46H20z"), ("#ffd166", "M52 24l24 36H52z"), ("#16324f", "M16 65h64L68 80H28z")]
WAVE = "M0 60q12-18 24 0t24 0t24 0t24 0v36H0z"
AVATARS = {"ada": (96, 96, [("#e76f51", "M0 0h96v96H0z"), *BOAT]),
           "dora": (96, 96, [("#bde0fe", "M0 0h96v96H0z"), ("#ffb703", "M62 16a14 14 0 1 0 .1 0z"), ("#1d6fa5", WAVE)])}
LOGO = (96, 96, [("#2a9d8f", "M48 0a48 48 0 1 0 .1 0z"), *BOAT])
ROUTE = (320, 130, [("#bde0fe", "M0 0h320v130H0z"), ("#a7c957", "M0 0h90q-10 30-40 45T30 130H0z"),
                    ("#a7c957", "M320 40q-70 0-62 40t62 30z"), ("#e9d8a6", "M150 22q30-14 44 6t-20 20t-24-26z"),
                    ("#e63946", "M62 58q80 70 184 20l1 3Q140 133 60 60z"), ("#e63946", "M61 53a6 6 0 1 0 .1 0z"),
                    ("#e63946", "M256 76l-16-4l5 16z")])


def draw(window, width, height, shapes):
    """Returns a PNG file."""
    return base64.b64decode(window.run("""
        const [width, height, shapes] = arguments, canvas = Object.assign(document.createElement('canvas'), {width, height});
        const pen = canvas.getContext('2d');
        for (const [colour, path] of shapes) pen.fillStyle = colour, pen.fill(new Path2D(path));
        return canvas.toDataURL().split(',')[1]""", width, height, shapes))


def save(window, name):
    window.run("document.documentElement.style.overflow = 'hidden'")  # This hides the scroll bar.
    # A message under the pointer would show its quick reactions, which need an emoji font.
    window.tell("Input.dispatchMouseEvent", type="mouseMoved", x=0, y=0)
    window.picture(ROOT / "docs" / "pictures" / f"{name}.webp")


def test_the_pictures_of_the_page(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    first = cluster.found(name="Harbour School")
    cluster.grow(3)
    cluster.await_voters(3)
    token, uuids = control(first, command="token_add", label="hr")["token"], {}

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
    with Driver() as driver:
        canvas = driver.open("about:blank")
        ask("PUT", "/v1/logo", draw(canvas, *LOGO))
        for login, drawing in AVATARS.items():
            ask("PUT", f"/v1/identities/{uuids[login]}/avatar", draw(canvas, *drawing))
        route = Files(first, Person("ada", SECRET, uuids["ada"])).upload(draw(canvas, *ROUTE), "route.png")
    image = {"type": "Image", "name": "route.png", "mediaType": "image/png", "url": f"/v1/files/{route}",
             "width": ROUTE[0], "height": ROUTE[1]}
    ids = []
    for number, (room, login, text) in enumerate(IN_ROOMS):
        note = {"type": "Note", "content": text} | ({"inReplyTo": f"log.rooms/{ids[-1]}"} if number == REPLY else {})
        if number == WITH_PICTURE:
            note["attachment"], room = [image], f"{room}&files={route}"
        ids.append(ask("POST", f"/v1/activities?to={room}", {"object": note}, user=(login, SECRET))["id"])
    ask("POST", "/v1/identities", {"login": "weather", "bot": True})
    hook = ask("POST", "/v1/webhooks", {"name": "weather", "to": "7b", "as": "weather"})
    with Http(first) as http:
        assert http.request("POST", urlsplit(hook["url"]).path, {"attachments": [ALERT]}).status == 200
    for root, login, text in IN_THREADS:
        ask("POST", f"/v1/activities?to=7b&thread={ids[root]}", {"type": "Note", "content": text}, user=(login, SECRET))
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
        window = sign_in("carl", f"stream?room={uuids['7b']}", width=1280, height=1072)
        window.reads("Strong wind")
        window.reads("Online · 4")
        window.wait("[...document.images].some((one) => one.naturalWidth === a[0])", ROUTE[0])
        window.click(f"[data-key$='{ids[WITH_PICTURE]}'] .replies")
        window.wait("document.querySelector('.thread-panel img')?.naturalWidth")
        window.wait("document.querySelectorAll('.new-replies').length === 1")
        window.type(".thread-panel textarea", "I will bring a flag")
        save(window, "stream")
        window = sign_in("harbour", width=1280, height=850)
        window.press("Users")
        window.click("tbody tr:nth-child(3) a")
        window.find("aside form")
        save(window, "people")


def test_the_picture_of_a_failover(start, tmp_path):
    cluster = Cluster.of_three(lambda **options: start(secret=SECRET, **options), tmp_path)
    node = with_admin(cluster.members[cluster.number_of("s3")])
    with Http(node) as http:
        assert http.request("PUT", "/v1/settings/herald.setup", b"finished", token=node.token).status == 201
    start(parent=node)
    with Driver() as driver:
        window = signed_in(driver, node)
        window.press("Servers")
        window.press("Dismiss")
        window.reads("child of s3")
        start(parent=node)
        window.reads("has joined")
        cluster.kill(0)
        window.reads("s2 is now the coordinator")
        window.wait("document.querySelector('#banner').hidden")
        window.look(1000)
        window.look(1000, window.run(PAGE_HEIGHT))
        save(window, "servers")


def test_the_pictures_of_the_tutorial(tmp_path):
    sizes = {"setup": (800, 600), "chat": (800, 520), "application": (560, 440)}

    def take(window, name):
        window.look(*sizes[name])
        save(window, f"tutorial-{name}")
        window.look(1440)
    follow_tutorial(tmp_path, take)
