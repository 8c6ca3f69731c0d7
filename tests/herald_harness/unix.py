"""Unix accounts and groups, and the LDAP subtree that serves them."""

from typing import Any

from .directory import BASE
from .openid import Provider

UNIX = f"ou=unix,{BASE}"


def unix_dn(name: str) -> str:
    return f"uid={name},ou=users,{UNIX}"


def add_unix(site: Provider, **fields: object) -> Any:
    return site.control("unix_add", body=fields)


def unix_numbers(site: Provider) -> dict[str, int]:
    return {entry["name"]: entry["id"] for entry in site.manage("GET", "/v1/unix?limit=1000")["entries"]}
