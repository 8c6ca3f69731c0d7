"""Forward authentication without a proxy: what Herald responds to each check, and what ends a site's cookie."""

import re
import sqlite3
from urllib.parse import unquote

import pytest
from herald_harness import factors, new_name, new_secret
from herald_harness.command import herald_run
from herald_harness.forward import IDENTITY, NAVIGATION, Site, attributes_of, cookie_of
from herald_harness.lifetimes import Sessions
from herald_harness.openid import SAME_ORIGIN, App, Provider, encode, error_of, pkce, query_of, tampered
from herald_harness.places import WallClock

HOUR, DAY = 3600, 86400
EVIL = "https://evil.example"
FETCH = {"Accept": "*/*", "Sec-Fetch-Mode": "cors", "Sec-Fetch-Dest": "empty"} | SAME_ORIGIN
THROUGH_WORKER = FETCH | {"Accept": "text/html,*/*;q=0.8", "Sec-Fetch-Mode": "same-origin"}


@pytest.fixture(scope="module")
def provider(shared_server):
    return Provider(shared_server)


@pytest.fixture(scope="module")
def site(provider):
    return Site(provider, allow_origin=["https://friend.example"])


@pytest.fixture(scope="module")
def user(provider):
    return provider.add_user()


@pytest.fixture(scope="module")
def session(provider, user):
    return provider.sign_in(user)


@pytest.fixture(scope="module")
def cookie(provider, site):
    return site.enter(provider.sign_in(provider.add_user()))


def grants_of(provider, user):
    return provider.manage("GET", f"/v1/identities/{user.uuid}/grants")["grants"]


def join_new_groups(provider, user, names):
    for name in names:
        group = provider.manage("POST", "/v1/groups", {"name": name})
        provider.manage("PUT", f"/v1/groups/{group['uuid']}/members/{user.uuid}", {})


def identity_of(response):
    assert response.status == 200, response
    return tuple(response.header(name) for name in IDENTITY)


def changed(callback, **parameters):
    return f"/.herald/callback?{encode(query_of(callback) | parameters)}"


def links_of(page):
    return re.findall('href="(.*?)"', page.body.decode())


def starts_again(response, url, expired=False):
    cookie = response.header("set-cookie") and cookie_of(response).rpartition("~")[2]
    return (response.status, response.header("location"), cookie) == (303, url, "retry=1" if expired else None)


def value_of(cookie):
    return cookie.partition("=")[2]


# --- signing in ---------------------------------------------------------------------------------------------

@pytest.mark.parametrize("suffix, redirect", [("", 303), ("/auth-request", 401)])
def test_a_visitor_signs_in_on_the_login_page_and_returns_to_the_first_url(provider, site, user, suffix, redirect):
    site = site.with_route(site.route + suffix)
    started = site.navigate("/films/1?sort=a%20b&x=100%")
    assert started.status == redirect and "films" not in started.header("location")
    assert attributes_of(started) == {"HttpOnly", "SameSite=Lax", "Path=/", "Secure", "Max-Age=3600"}
    assert cookie_of(started).startswith(f"__Host-herald-{site.name}~")
    assert pkce(value_of(cookie_of(started))).items() <= query_of(started.header("location")).items()
    request = provider.pending(site.authorize(started, None))
    callback = site.callback_uri(provider.proceed(request, provider.sign_in(user))["location"])
    back = site.navigate(callback, cookie_of(started))
    assert (back.status, back.header("location")) == (redirect, f"{site.origin}/films/1?sort=a%20b&x=100%")
    assert attributes_of(back) == {"HttpOnly", "SameSite=Lax", "Path=/", "Secure"}
    assert cookie_of(back).startswith(f"__Host-herald-{site.name}=")
    assert identity_of(site.navigate("/films/1", cookie_of(back))) == (user.login, user.login, "", "")
    assert site.navigate("/.herald/logout").status == redirect


def test_a_site_on_plain_http_has_cookies_without_the_host_prefix(provider, session):
    site = Site(provider, "http://tv.example:8080", allow_http=True)
    back = site.navigate(*site.start(session))
    assert cookie_of(back).startswith(f"herald-{site.name}=") and attributes_of(back) == {"HttpOnly", "SameSite=Lax", "Path=/"}
    assert site.admits(cookie_of(back))


def test_only_the_route_chooses_the_application(provider, site, cookie, session):
    closed = Site(provider, groups=[provider.add_group()["name"]])
    hosts = {"Host": site.origin[8:], "X-Forwarded-Host": site.origin[8:], "X-Forwarded-Proto": "http"}
    assert closed.check(cookie=cookie, headers=hosts).status == 401
    started = closed.check(headers=hosts | NAVIGATION)
    assert query_of(started.header("location"))["redirect_uri"] == f"{closed.origin}/.herald/callback"
    assert site.check(cookie=cookie, headers={"Host": "evil.example", "X-Forwarded-Host": "evil.example"}).status == 200
    for name in ("unknown", provider.add_app().name, "%2e%2e", "x" * 300):
        assert site.with_route(f"/forward/{name}").navigate(cookie=cookie).status == 404
        assert site.with_route(f"/forward/{name}/auth-request").navigate(cookie=cookie).status == 403


def test_the_return_address_stays_on_the_site(site, session):
    longest = "/" + "a" * 1495
    for uri, path in (("//evil.example/", "/"), ("/\\evil.example", "/"), ("/@evil.example", None), ("/a//b?c=//d", None),
                      ("/café?q=é", "/caf%C3%A9?q=%C3%A9"), (longest, None), (longest + "a", "/"), ("/" + "é" * 3000, "/")):
        assert site.navigate(*site.start(session, uri)).header("location") == site.origin + (path or uri)


def test_only_pages_forms_and_plain_fetches_are_redirected(site, cookie):
    html, own = {"Accept": "application/xml, TEXT/html;q=0.9"}, {"Origin": site.origin}
    not_plain = ({"Accept": "application/json, */*"}, {"X-Requested-With": "XMLHttpRequest"}, {"Sec-Fetch-Site": "same-site"},
                 {"Sec-Fetch-Dest": "manifest"}, {"Sec-Fetch-Dest": "script"}, {"Sec-Fetch-Mode": "websocket"})
    for asked in (site, site.for_nginx()):
        for method, headers in (("GET", NAVIGATION), ("GET", html), ("GET", NAVIGATION | {"Accept": "*/*"}), ("GET", FETCH),
                                ("GET", FETCH | html), ("GET", THROUGH_WORKER), ("POST", NAVIGATION),
                                ("POST", THROUGH_WORKER | own), ("POST", html | own)):
            assert asked.check(method=method, headers=headers).header("location"), (method, headers)
            assert asked.check("/", cookie, method, headers).status == 200
        for method, headers in (("GET", {}), ("GET", {"Accept": "*/*"}), *(("GET", FETCH | one) for one in not_plain),
                                ("POST", FETCH | own), ("POST", FETCH | html | own), ("POST", html), ("OPTIONS", FETCH),
                                ("HEAD", html), (None, NAVIGATION), (["POST", "GET"], NAVIGATION)):
            response = asked.check(method=method, headers=headers)
            assert response.status == 401, (method, headers)
            assert not any(response.header(name) for name in ("location", "set-cookie", "www-authenticate"))


def test_scripts_share_one_start_cookie_and_an_overwritten_sign_in_starts_again(site, session):
    first, *others = (site.check("/page", headers=headers) for headers in (THROUGH_WORKER, THROUGH_WORKER, FETCH, FETCH))
    assert len({cookie_of(one).partition("=")[0] for one in (first, *others)}) == 1
    jar = cookie_of(others[-1])

    def finish(started):
        return site.navigate(site.callback_uri(site.authorize(started, session).header("location")), jar)

    assert starts_again(finish(first), f"{site.origin}/page")
    assert site.admits(cookie_of(finish(site.check("/page", jar, headers=THROUGH_WORKER))))


def test_a_refused_form_is_reported_and_returns_to_its_page(provider, site, session):
    unusable = None, f"{EVIL}/edit", f"{site.origin}.evil.example/", f"{site.origin}//evil", f"{site.origin}/.herald/logout"
    for referer, path in ({f"{site.origin}/edit?a=1": "/edit?a=1"} | dict.fromkeys(unusable, "/")).items():
        started = site.check("/save", method="POST", headers=NAVIGATION | {"Referer": referer})
        request = provider.pending(site.authorize(started, session))
        assert provider.proceed(request)["unsent_form"] and provider.proceed(request, session)["unsent_form"]
        callback = site.callback_uri(provider.proceed(request, session, confirm=True)["location"])
        assert site.navigate(callback, cookie_of(started)).header("location") == site.origin + path
    local = Site(provider, "http://localhost:8080", public=True, redirect_uris=["http://localhost:8080/callback"])
    for response in (*(one.authorize(one.navigate(), None) for one in (site, local)),
                     provider.authorize(provider.add_app(), prompt="consent")):
        assert "unsent_form" not in provider.proceed(provider.pending(response))


def test_a_browser_reaches_the_login_page_through_a_script_that_keeps_the_fragment(provider, site):
    path = site.navigate().header("location").removeprefix(provider.issuer)
    page = provider.request("GET", path, headers={"Sec-Fetch-Dest": "document"})
    assert (page.status, page.header("cache-control")) == (200, "no-store") and b"location.hash" in page.body
    assert provider.proceed(links_of(page)[0].removeprefix(f"{provider.issuer}/signin#"))["step"] == "sign_in"


def test_outdated_pages_and_callbacks_lead_to_a_new_sign_in(start, tmp_path):
    clock = WallClock(tmp_path)
    provider = Provider(start(env=clock.env))
    site, user = Site(provider), provider.add_user()
    session, ended, url = provider.sign_in(user), provider.sign_in(user), f"{site.origin}/films?page=2"
    used, unused, orphaned = (site.start(one, "/films?page=2") for one in (session, session, ended))
    cookie = cookie_of(site.navigate(*used))
    provider.sign_out(ended)
    assert starts_again(site.navigate(*orphaned), url)
    login = provider.pending(site.authorize(site.navigate("/films?page=2"), None))
    logout = provider.pending(provider.visit("/oauth/logout", session,
                                             **query_of(site.navigate("/.herald/logout").header("location"))))
    apps = {"https://app.example/wiki": provider.add_app(url="https://app.example/wiki"),
            "https://app.example": provider.add_app(), None: provider.add_app("http://localhost:1/", public=True)}
    requests = {address: provider.pending(provider.authorize(app, response_mode="form_post")) for address, app in apps.items()}

    clock.jump(HOUR)
    assert all(starts_again(site.navigate(*late), url, expired=True) for late in (unused, unused[:1], used[:1]))
    assert site.admits(cookie)
    # With a wrong clock, the next code has expired too, and the browser must not loop.
    retry = site.navigate(*unused)
    jar = f"{unused[1]}; {cookie_of(retry)}"
    refused = site.navigate(unused[0], jar)
    assert refused.status == 403 and b"clocks" in refused.body and "Max-Age=10" in attributes_of(retry)
    assert site.admits(cookie_of(site.navigate(site.start(session, cookie=jar)[0], jar)))
    assert starts_again(site.navigate(*used), url) and not site.admits(cookie)
    assert provider.proceed(login)["location"] == provider.proceed(login, session)["location"] == url
    assert provider.proceed(logout, session, cancel=True)["location"] == site.origin and provider.is_signed_in(session)
    assert provider.proceed(logout)["location"] == f"{site.origin}/"
    for address, request in requests.items():
        response = provider.request("POST", "/v1/authorizations", {"request": request}, headers=SAME_ORIGIN,
                                    Cookie=session)
        assert (response.status, response.json.get("location")) == (200 if address else 422, address)
    page = provider.visit("/oauth/response", session, request=requests["https://app.example/wiki"])
    assert page.status == 400 and links_of(page)[-2:] == ["https://app.example/wiki", "../#my-apps"]


def test_tabs_share_a_start_cookie_or_get_their_own_and_add_one_grant(provider, site):
    user = provider.add_user()
    session = provider.sign_in(user)
    tabs = [site.start(session, f"/tab/{number}") for number in range(10)]
    jar = "; ".join(start for _, start in tabs)
    assert len({start.partition("=")[0] for _, start in tabs}) == 10
    later, kept = site.start(session, "/later", jar)
    assert kept == tabs[0][1]
    cookie = cookie_of(site.navigate(tabs[7][0], jar))
    for number, (callback, _) in enumerate(tabs):
        back = site.navigate(callback, f"{jar}; {cookie}")
        assert (back.header("location"), back.header("set-cookie")) == (f"{site.origin}/tab/{number}", None)
    assert site.navigate(later, cookie).header("location") == f"{site.origin}/later"
    assert len(grants_of(provider, user)) == 1 and site.admits(cookie)
    for damaged in (kept[:-1], tampered(kept), kept + "%0d"):
        assert value_of(cookie_of(site.navigate(cookie=damaged))) not in (value_of(damaged), value_of(kept))


def test_a_guessed_client_id_does_not_reveal_the_applications_url(provider, session):
    app = provider.add_app(display_name="Hidden", url="https://hidden.example/")
    for path in "/oauth/logout", "/oauth/authorize":
        page = provider.visit(path, None, client_id=app.name, redirect_uri="x")
        assert b"My applications" in page.body and b"hidden" not in page.body.lower()
    request = provider.pending(provider.visit("/oauth/logout", session, client_id=app.name))
    assert "location" not in provider.proceed(request, session, cancel=True)


def test_a_callback_of_another_browser_signs_nobody_in(site, session, cookie):
    callback, start = site.start(session, "/attacker")
    own = cookie_of(site.navigate())
    for jar in (own, f"{own}; {tampered(cookie)}", f"__Host-herald-{site.name}~shared={value_of(own)}"):
        assert starts_again(site.navigate(callback, jar), f"{site.origin}/attacker")
    for jar in (None, f"{start.partition('=')[0]}={value_of(own)}"):
        response = site.navigate(callback, jar)
        assert (response.status, response.header("set-cookie")) == (403, None) and b"did not start" in response.body
    back = site.navigate(callback, f"{own}; {cookie}")
    assert (back.status, back.header("set-cookie")) == (303, None)


def test_a_sign_in_with_another_session_replaces_the_cookie(site, user, session, cookie):
    callback, start = site.start(session)
    assert identity_of(site.check(cookie=cookie_of(site.navigate(callback, f"{cookie}; {start}"))))[0] == user.login


def test_a_damaged_or_replayed_callback_is_refused(provider, site, session):
    other = Site(provider)
    callback, start = site.start(session)
    parameters, foreign = query_of(callback), query_of(other.start(session)[0])
    wrong = [{"code": value} for value in (None, tampered(parameters["code"]), foreign["code"], parameters["state"], "A" * 9000,
                                           [parameters["code"]] * 2)]
    wrong += [{"state": value} for value in (None, tampered(parameters["state"]), foreign["state"], "/", "A" * 9000)]
    uris = [changed(callback, **one) for one in wrong + [{"error": "server_error"}]]
    for uri in uris + ["/.herald/callback", callback.replace("code=", "code=%zz")]:
        for asked in (site, site.for_nginx()):
            response = asked.navigate(uri, start)
            assert (response.status, response.header("set-cookie"), response.header("location")) == (403, None, None), uri
    cookie = cookie_of(site.navigate(callback, start))
    assert site.admits(cookie)
    assert all(starts_again(site.navigate(callback, start), f"{site.origin}/") for _ in range(2))
    assert not site.admits(cookie)


def test_the_callback_needs_pkce_and_its_code_yields_no_tokens(provider, session):
    site = Site(provider, redirect_uris=["https://app.example/callback"])
    started = site.navigate()
    refused = site.authorize(started, session, code_challenge=None, code_challenge_method=None)
    assert query_of(refused.header("location"))["error"] == "invalid_request"
    callback, start = site.start(session)
    client = App(site.name, site.secret, f"{site.origin}/.herald/callback")
    assert error_of(provider.redeem(client, query_of(callback)["code"], code_verifier=value_of(start))) == "invalid_grant"
    ordinary = provider.code(App(site.name, site.secret, "https://app.example/callback"), session, **pkce(value_of(start)))
    assert site.navigate(changed(callback, code=ordinary), start).status == 403
    assert site.navigate(callback, start).status == 303


def test_a_user_who_is_not_admitted_gets_an_explanation_and_no_loop(provider, session):
    for settings, step in (({"groups": [provider.add_group()["name"]]}, "not_admitted"),
                           ({"second_factor": True}, "second_factor")):
        site = Site(provider, **settings)
        started = site.navigate()
        request = provider.pending(site.authorize(started, session))
        assert {"step": step, "protected_site": True}.items() <= provider.proceed(request, session).items()
        back = site.navigate(site.callback_uri(provider.proceed(request, session, cancel=True)["location"]), cookie_of(started))
        assert (back.status, back.header("location")) == (403, None) and b"ask an admin" in back.body


def test_a_sign_in_with_openid_connect_is_not_marked_as_one_to_a_protected_site(provider, session):
    for settings in {}, {"forward": f"https://{new_name('site').lower()}.example"}:
        app = provider.add_app(second_factor=True, **settings)
        assert "protected_site" not in provider.proceed(provider.pending(provider.authorize(app, session)), session)


def test_a_refused_navigation_gets_a_page_and_other_requests_get_plain_text(provider, site):
    uri = "/.herald/callback?code=<script>&state=<script>"
    page = site.navigate(uri)
    assert (page.status, page.header("content-type")) == (403, "text/html; charset=utf-8")
    assert page.header("content-security-policy").startswith("default-src 'none'; ")
    assert (page.header("referrer-policy"), page.header("x-content-type-options")) == ("no-referrer", "nosniff")
    assert b"The state is not valid; open the site&#39;s address again." in page.body and b"<script" not in page.body
    assert links_of(page) == ["/", f"{provider.issuer}/#my-apps", f"{provider.issuer}/oauth/logout"]
    unparsable = site.check(uri, headers=NAVIGATION | {"X-Large": "x" * 17000})
    for response in site.check(uri), site.check(uri, method="POST", headers=FETCH), site.check(), unparsable:
        assert response.header("content-type") == "text/plain; charset=utf-8"


def test_an_unknown_application_sends_visitors_to_an_admin_and_logs_the_remedy(start):
    provider = Provider(start(web="no"))
    site = Site(provider).with_route("/forward/absent")
    for response in site.navigate(), site.check():
        assert response.status == 404 and b"ask an admin" in response.body and b"herald app" not in response.body
    assert links_of(site.navigate()) == ["/", f"{provider.issuer}/oauth/logout"]
    provider.server.wait_log("event=oauth_refused .*app=absent .*herald app add NAME --forward URL")


# --- the site's cookie --------------------------------------------------------------------------------------

def test_the_cookie_passes_for_nothing_else_and_nothing_else_passes_for_it(provider, session):
    site = Site(provider, redirect_uris=["https://app.example/callback"], stream=True, rooms=None)
    twin, client = Site(provider, site.origin), App(site.name, site.secret, "https://app.example/callback")
    cookie, tokens = site.enter(session), provider.tokens(client, session)
    name, value = cookie.split("=")
    assert not twin.admits(f"__Host-herald-{twin.name}={value}") and not site.admits(f"herald-{site.name}={value}")
    for prefix in ("", "herald_at_"):
        assert not provider.accepts({"access_token": prefix + value})
    assert error_of(provider.refresh(client, {"refresh_token": "herald_rt_" + value})) == "invalid_grant"
    assert not provider.is_signed_in(f"herald={value}") and not site.admits(session)
    for other in (tokens["access_token"], tokens["access_token"][10:], tokens["refresh_token"][10:], value_of(session),
                  *query_of(site.start(session)[0]).values(), "", tampered(value), value[:-1], value + "A", "A" * 12000):
        assert not site.admits(f"{name}={other}")
    assert site.admits(cookie)
    provider.change_app(site, forward="https://moved.example")
    assert not site.admits(cookie)


def test_the_cookie_is_found_among_many_others(site, cookie):
    name = cookie.partition("=")[0]
    crowd = "; ".join(f"c{number}={'v' * 30}" for number in range(300))
    for jar in (f"{crowd}; {cookie}", f"{name}=old; {cookie}; {name}=", f";;=; flag;{cookie} ;", ["a=1", cookie, "b=\"é\""]):
        assert site.admits(jar)
    assert not site.admits(f"x{cookie}") and not site.admits(f"a={cookie}")


def test_unsafe_requests_and_websockets_from_foreign_origins_are_refused(site, cookie):
    guarded = [(method, {}) for method in ("POST", "PUT", "DELETE", "PROPFIND", "get", None, ["GET", "POST"])]
    guarded += [("GET", {name: value}) for name, value in (("Upgrade", "WebSocket"), ("Sec-WebSocket-Key", "a2V5"),
                                                           ("Sec-Fetch-Mode", "websocket"))]
    for method, headers in guarded:
        for origin in (EVIL, "null", "", site.origin + ".evil.example", site.origin + ":8443", "http" + site.origin[5:],
                       [site.origin, EVIL]):
            assert site.check("/", cookie, method, headers | {"Origin": origin}).status == 403, (method, headers, origin)
        for own in ({}, {"Origin": site.origin}, {"Origin": "https://friend.example"}, {"Origin": "null"} | SAME_ORIGIN):
            assert site.check("/", cookie, method, headers | own).status == 200, (method, headers, own)
    for method in ("GET", "HEAD", "OPTIONS"):
        assert site.check("/", cookie, method, {"Origin": EVIL}).status == 200


def test_a_malformed_uri_is_refused_even_with_a_valid_cookie(site, cookie):
    for uri in (None, "", "films", "*", EVIL + "/", "/a b", "/a\tb", ["/", "/"]):
        assert site.navigate(uri, cookie).status == 400 and site.for_nginx().navigate(uri, cookie).status == 403


def test_a_proxy_that_asks_with_the_visitors_method_is_refused(provider, site):
    for method in ("OPTIONS", "POST", "DELETE"):
        for route, status in ((site.route, 405), ("/forward/unknown", 405), (site.for_nginx().route, 403)):
            response = provider.request(method, route, X_Forwarded_Uri="/")
            assert (response.status, response.header("cache-control")) == (status, "no-store"), (method, route)
    assert provider.request("OPTIONS", site.route).header("allow") == "GET, HEAD"


def test_no_path_is_exempt_and_authorization_is_left_to_the_backend(provider, site, user, cookie):
    for uri in ("/api", "/.well-known/x", "/.herald/", "/.herald/callback/", "/x/../.herald/logout", "/?/.herald/logout"):
        assert site.check(uri).status == 401 and site.check(uri, cookie).status == 200
    for credentials in ("Basic " + "d3Jvbmc6d3Jvbmc=", "Bearer " + provider.admin, "nonsense", ["a", "b"]):
        assert site.check(headers={"Authorization": credentials}).status == 401
        assert site.check(cookie=cookie, headers={"Authorization": credentials}).status == 200


def test_the_visitors_query_and_headers_mean_nothing_to_herald(provider, site, session, cookie):
    provider.add_app("https://spa.example/callback", public=True)
    junk = {"Upgrade": "websocket", "Connection": "Upgrade", "If-None-Match": "*", "Range": "bytes=1-", "Herald-Clock": "x",
            "Idempotency-Key": "é", "Herald-Account": "x", "Herald-Write-Concern": "x", "Content-Type": "x"}
    asked = site.with_route(f"{site.route}?code=1&code=%zz&limit=x")
    for more in ({}, {"Content-Length": 5}, {"Content-Length": 1 << 40}, {"Transfer-Encoding": "chunked"},
                 {"Content-Length": 5, "Expect": "100-continue"}):
        assert asked.check("/", cookie, "POST", junk | more).status == 200
    assert asked.check(*site.start(session), headers=junk | {"Content-Length": 5}).status == 303
    assert site.check(cookie=cookie, headers={"Origin": "https://spa.example"}).header("access-control-allow-origin") is None


def test_nginx_gets_403_for_a_request_that_herald_cannot_parse(site, cookie):
    for headers, status in (({"X-Large": "x" * 17000}, 431), ({f"X-{number}": 1 for number in range(70)}, 431),
                            ({"Expect": "x"}, 417), ({"Host": "a b"}, 400), ({"X-Control": "a\x01b"}, 400),
                            ({"Transfer-Encoding": "gzip"}, 400)):
        assert site.check(cookie=cookie, headers=headers).status == status
        assert site.for_nginx().check(cookie=cookie, headers=headers).status == 403


# --- the identity -------------------------------------------------------------------------------------------

def test_the_headers_describe_the_user_as_of_each_request(provider, site):
    login = new_name("Zoë")
    user = provider.add_user(login, name="Zoë 李", email=f"{new_name()}@example.org", email_verified=False)
    cookie = site.enter(provider.sign_in(user))
    assert identity_of(site.check(cookie=cookie)) == (login.lower(), "Zoë 李", "", "")
    email, names = f"{new_name()}@example.org", [new_name("x,admins"), new_name("100%2C"), new_name("Küche")]
    provider.change_user(user, email=email, email_verified=True, login=login + "2")
    join_new_groups(provider, user, names)
    renamed, _, address, groups = identity_of(site.check(cookie=cookie))
    assert (renamed, address) == (login.lower() + "2", email)
    assert groups.startswith("x%2Cadmins") and "Küche" in groups and [unquote(name) for name in groups.split(",")] == names


@pytest.mark.long
def test_the_groups_are_never_truncated(provider, site):
    user, names = provider.add_user(), [new_name("g" * 40) for _ in range(1000)]
    join_new_groups(provider, user, names)
    assert site.check(cookie=site.enter(provider.sign_in(user))).header("remote-groups").split(",") == names


def test_a_request_with_an_identity_header_is_refused(site, session, cookie):
    for header in IDENTITY:
        for name in (header, header.upper(), header.replace("-", "_"), header.lower().replace("-", ".")):
            assert site.check(cookie=cookie, headers={name: "admin"}).status == 403
            assert site.for_nginx().check(headers=NAVIGATION | {name: ""}).status == 403
    assert site.check(*site.start(session), headers={"Remote_User": "admin"}).status == 403
    assert site.check(cookie=cookie, headers={"Remote-Addr": "x", "X-Remote-User": "x"}).status == 200


# --- losing access ------------------------------------------------------------------------------------------

LOSSES = {
    "disabled": lambda provider, site, user, group, session: provider.change_user(user, disabled=True),
    "enabled again": lambda provider, site, user, *_: [provider.change_user(user, disabled=on) for on in (True, False)],
    "deleted": lambda provider, site, user, *_: provider.manage("DELETE", f"/v1/identities/{user.uuid}"),
    "new password": lambda provider, site, user, *_: provider.change_user(user, password=new_secret()),
    "left the group": lambda provider, site, user, group, _:
        provider.manage("DELETE", f"/v1/groups/{group['uuid']}/members/{user.uuid}"),
    "signed out": lambda provider, site, user, group, session: provider.sign_out(session),
    "session evicted": lambda provider, site, user, *_: [provider.sign_in(user) for _ in range(20)],
    "grant ended": lambda provider, site, user, *_:
        provider.manage("DELETE", f"/v1/identities/{user.uuid}/grants/{grants_of(provider, user)[0]['id']}"),
    "factor required": lambda provider, site, *_: provider.change_app(site, second_factor=True),
    "group deleted": lambda provider, site, user, group, _: provider.manage("DELETE", f"/v1/groups/{group['uuid']}"),
    "other group required": lambda provider, site, *_: provider.change_app(site, groups=[provider.add_group()["name"]]),
    "origin changed": lambda provider, site, *_: provider.change_app(site, forward=f"{site.origin}:8443"),
    "application replaced": lambda provider, site, *_: (provider.control("app_delete", name=site.name),
                                                        Site(provider, name=site.name)),
}


@pytest.mark.parametrize("loss", LOSSES)
def test_the_next_request_after_a_loss_of_access_is_not_admitted(provider, loss):
    user = provider.add_user()
    group, session = provider.add_group(user), provider.sign_in(user)
    site = Site(provider, groups=[group["name"]])
    cookie = site.enter(session, scope="openid offline_access")
    assert site.admits_on_every_worker(cookie)
    LOSSES[loss](provider, site, user, group, session)
    assert not site.admits_on_every_worker(cookie)
    assert site.navigate(cookie=cookie).header("location").startswith(f"{provider.issuer}/oauth/authorize?")


def test_a_cookie_moves_to_the_session_that_replaces_its_own(provider, site):
    user = provider.add_user()
    first = provider.sign_in(user)
    cookie = site.enter(first)
    second = provider.sign_in(user, first)
    assert site.admits_on_every_worker(cookie)
    provider.sign_out(second)
    assert not site.admits_on_every_worker(cookie)


def test_a_cookie_loses_what_a_removed_second_factor_gave(start):
    provider = factors.Site(start(address=factors.ADDRESS), factors.ADDRESS)
    plain, guarded = Site(provider), Site(provider, second_factor=True)
    with_code, with_passkey = provider.add_user(), provider.add_user()
    sessions = provider.enrol(with_code).cookie, cookie_of(provider.use_passkey(provider.add_passkey(with_passkey)))
    visits = [(site, site.enter(session)) for session in sessions for site in (plain, guarded)]
    assert all(site.admits_on_every_worker(cookie) for site, cookie in visits)
    for user in (with_code, with_passkey):
        path = factors.credentials_of(user)
        factor = next(one for one in provider.manage("GET", path)["credentials"] if one["kind"] in ("totp", "passkey"))
        provider.manage("DELETE", f"{path}/{factor['id']}")
    assert [site.admits_on_every_worker(cookie) for site, cookie in visits] == [True, False, False, False]


def test_a_sign_in_with_only_a_password_closes_a_site_that_requires_a_second_factor(start):
    provider = Sessions(start(address=factors.ADDRESS), factors.ADDRESS)
    user = provider.add_user()
    session = cookie_of(provider.use_passkey(provider.add_passkey(user)))
    visits = [(site, site.enter(session)) for site in (Site(provider), Site(provider, second_factor=True))]
    provider.keep(user, session)
    assert [site.admits_on_every_worker(cookie) for site, cookie in visits] == [True, False]


@pytest.mark.long
def test_cookies_survive_a_restart_but_not_a_restore(start, tmp_path):
    provider = Provider(start(data=tmp_path / "data"))
    site, user = Site(provider), provider.add_user()
    cookie = site.enter(provider.sign_in(user))
    saved = herald_run(tmp_path, "backup", tmp_path / "backup", "--server", provider.issuer, HERALD_TOKEN=provider.admin)
    assert saved.returncode == 0
    assert herald_run(tmp_path, "restore", tmp_path / "backup", "--data", tmp_path / "restored").returncode == 0
    provider.server.stop()
    assert site.at(Provider(start(data=tmp_path / "data"))).admits_on_every_worker(cookie)
    restored = site.at(Provider(start(data=tmp_path / "restored")))
    assert not restored.admits_on_every_worker(cookie)
    assert restored.admits_on_every_worker(restored.enter(restored.provider.sign_in(user)))


def test_signing_out_closes_every_site_and_returns_to_the_front_page(provider, site):
    other, user = Site(provider), provider.add_user()
    session = provider.sign_in(user)
    cookies = [one.enter(session, scope="offline_access") for one in (site, other)]
    left = site.navigate("/.herald/logout?rd=https://evil.example", cookies[0])
    assert left.header("location").startswith(f"{provider.issuer}/oauth/logout?")
    assert cookie_of(left) == f"__Host-herald-{site.name}=" and {"Max-Age=0", "Secure", "Path=/"} <= attributes_of(left)
    request = provider.pending(provider.visit("/oauth/logout", session, **query_of(left.header("location"))))
    assert provider.proceed(request, session)["step"] == "sign_out"
    provider.sign_out(session)
    assert provider.proceed(request)["location"] == f"{site.origin}/"
    assert not site.admits_on_every_worker(cookies[0]) and not other.admits_on_every_worker(cookies[1])
    assert grants_of(provider, user) == []


def test_cookies_expire_with_the_session_and_survive_a_key_rotation(start, tmp_path):
    clock = WallClock(tmp_path)
    provider = Sessions(start(env=clock.env))
    site, user = Site(provider), provider.add_user()
    session, kept = provider.sign_in(user), provider.keep(user)
    late = site.start(session)
    clock.jump(11 * HOUR)
    assert starts_again(site.navigate(*late), f"{site.origin}/", expired=True)
    short, back = site.enter(session), site.navigate(*site.start(kept))
    age, = (int(one[8:]) for one in attributes_of(back) if one.startswith("Max-Age="))
    assert 364 * DAY < age <= 365 * DAY - 11 * HOUR and site.admits_on_every_worker(short)
    clock.jump(12 * HOUR + 1)
    assert not site.admits_on_every_worker(short)
    provider.control("keys_rotate", body={})
    clock.jump(29 * DAY)
    renewed = site.enter(kept)
    assert site.admits_on_every_worker(cookie_of(back)) and site.admits_on_every_worker(renewed)
    provider.control("keys_rotate", body={"now": True})
    assert not site.admits_on_every_worker(cookie_of(back)) and not site.admits_on_every_worker(renewed)
    last = site.enter(kept)
    provider.await_days(user, 59)
    assert site.admits_on_every_worker(last)
    clock.jump(59 * DAY + 1)
    assert not site.admits_on_every_worker(last)


def test_checks_write_nothing_log_little_and_fail_closed(start):
    provider = Provider(start(shards=1, open="no", web="no"))
    site, user = Site(provider), provider.add_user()
    cookie = site.enter(provider.sign_in(user))

    def work():
        lines = provider.request("GET", "/metrics", token=provider.admin).body.decode().splitlines()
        return [line for line in lines if line.startswith(("herald_proposals_total", "herald_logins"))]

    before = work()
    for _ in range(30):
        assert site.admits(cookie) and not site.admits(tampered(cookie)) and site.navigate().status == 303
        assert site.check(headers={"Remote-User": "admin"}).status == 403
    assert before and work() == before
    provider.server.wait_log(f"event=oauth_refused .*app={site.name} .*only Herald may set", count=10)
    assert provider.server.count_log("oauth_refused") < 30
    provider.add_group()  # This empties the cache, so that the next check reads the database.
    with sqlite3.connect(provider.server.directory / "state.db") as database:
        database.execute("UPDATE apps SET settings = x'ff'")
    database.close()
    assert site.check(cookie=cookie).status == site.for_nginx().check(cookie=cookie).status == 503
