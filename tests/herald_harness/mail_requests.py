"""Requests that make a server send e-mail. `site` is a Provider (openid.py)."""

from .names import new_name, new_secret
from .openid import SAME_ORIGIN


def add_user(site, verified=True, **fields):
    address = fields.pop("email", f"{new_name()}@example.org")
    user = site.add_user(email=address, email_verified=verified, **fields)
    user.email, user.path = address, f"/v1/identities/{user.uuid}"
    return user


def reset(site, login, **more):
    """Requests a reset, and returns the response and the result that only the audit log has."""
    mark = site.server.log_length()
    response = site.request("POST", "/v1/resets", {"login": login}, **more)
    line = site.server.wait_log(msg="password reset requested", after=mark)
    return response, line.text.rpartition("result=")[2].strip()


def invite(site, user, query=""):
    return site.request("POST", f"{user.path}/invitations{query}", token=site.admin)


def use(site, token, password=None, **more):
    """Sets a password with a link's token."""
    return site.request("POST", "/v1/sessions", {"link": token, "password": password or new_secret()} | more, headers=SAME_ORIGIN)
