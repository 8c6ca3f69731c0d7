"""The searches of scripts/bench ldap. Each filter has the form that the named application's source code or manual gives it."""

import dataclasses

from shared.common import HERALD
from shared.earlier import EARLIER

SLAPD = "slapd"
# The variants are two sizes of the directory, and the larger one with a change of an account before each search.
SMALL, LARGE, CHANGING = "small", "large", "changing"
INDEXED, CONTAINING, BULKY = "indexed", "containing", "bulky"   # the tables of the page
PEOPLE, GROUPS, UNIX = "ou=people", "ou=groups", "ou=unix"


@dataclasses.dataclass(frozen=True)
class Search:
    name: str
    title: str
    base: str
    filter: str                 # Its placeholders are the fields of a random user (directories.describe).
    attributes: str
    page: int = 0               # The search requests only the first page of this size.
    size_limit: int = 0
    table: str = INDEXED        # INDEXED asks by equality, prefix or group, and returns at most 50 entries.
    target: float | None = 1    # the most CPU time in the larger directory, as a multiple of OpenLDAP's
    warm_up: str = ""           # a further filter that precedes each round
    systems: tuple[str, ...] = (HERALD, SLAPD, EARLIER)
    variants: tuple[str, ...] = (SMALL, LARGE)
    repeats: int = 1
    usual: bool = True
    quick: bool = True


STAFF = "(memberof={staff})"
# Nextcloud joins the admin's user filter, a test for the display name and one prefix term for each search attribute.
CLOUD_USER = f"(&(objectclass=inetOrgPerson){STAFF})"
CLOUD_ATTRIBUTES = "entryuuid uid displayname mail memberof"
# SSSD sends these with ldap_schema = rfc2307. It does not request the members when it lists a user's groups.
UNIX_USER = "(objectclass=posixAccount)(uid=*)(&(uidNumber=*)(!(uidNumber=0)))"
UNIX_GROUP = "(objectClass=posixGroup)(cn=*)(&(gidNumber=*)(!(gidNumber=0)))"
UNIX_USER_ATTRIBUTES = "objectClass uid userPassword uidNumber gidNumber gecos homeDirectory loginShell cn sshPublicKey"
UNIX_GROUP_ATTRIBUTES = "objectClass cn userPassword gidNumber"
GITEA_ATTRIBUTES = "uid givenName sn mail"


def any_of(attributes: str, value: str) -> str:
    return "(|" + "".join(f"({attribute}={value})" for attribute in attributes.split()) + ")"


def sharing(name: str, typed: str, *words: str, group: str = "") -> Search:
    terms = "".join(any_of("displayname sn mail", f"{word}*") for word in words)
    return Search(f"share-{name}", f"Nextcloud: sharing dialog, {typed}", PEOPLE,
                  f"(&{CLOUD_USER}(displayname=*){group}{terms if len(words) == 1 else f'(&{terms})'})",
                  CLOUD_ATTRIBUTES, page=25)


def contacts(name: str, mode: str, value: str) -> Search:
    return Search(f"contacts-{name}", f"Roundcube: address book, {mode}", PEOPLE,
                  f"(&(objectClass=inetOrgPerson){any_of('displayName givenName sn mail', value)})",
                  "displayName givenName sn mail", size_limit=15)


def containing(name: str, typed: str, text: str, changing: bool = False) -> Search:
    return dataclasses.replace(contacts(name, typed, f"*{text}*"), table=CONTAINING, target=2,
                               variants=(SMALL, LARGE, CHANGING) if changing else (SMALL, LARGE))


SEARCHES = [
    Search("cloud-login", "Nextcloud: sign-in", PEOPLE, f"(&{CLOUD_USER}{any_of('uid mail', '{mail}')})", CLOUD_ATTRIBUTES),
    Search("cloud-uuid", "Nextcloud: user by UUID", PEOPLE, f"(&{CLOUD_USER}(entryuuid={{uuid}}))", "1.1"),
    sharing("1", "1 letter", "{last:.1}"),
    sharing("2", "2 letters", "{last:.2}"),
    sharing("6", "6 letters", "{last:.6}"),
    sharing("words", "2 words", "{first}", "{last:.2}"),
    sharing("group", "4 letters within a department", "{last:.4}", group="(memberof={department})"),
    Search("cloud-groups", "Nextcloud: groups by prefix", GROUPS, "(&(objectclass=groupOfNames)(cn={team:.5}*))", "cn", page=25),
    Search("cloud-team", "Nextcloud: users of a team", PEOPLE, f"(&{CLOUD_USER}(displayname=*)(memberof={{team_dn}}))",
           CLOUD_ATTRIBUTES),
    Search("grafana-user", "Grafana: sign-in", PEOPLE, "(uid={login})", "uid givenName sn mail memberOf"),
    Search("grafana-groups", "Grafana: groups of a user", GROUPS, "(&(objectClass=groupOfNames)(member={dn}))", "1.1"),
    Search("gitea-login", "Gitea: sign-in", PEOPLE, f"(&{STAFF}{any_of('uid mail', '{login}')})", GITEA_ATTRIBUTES),
    Search("sssd-user", "SSSD: user by name", UNIX, f"(&(uid={{login}}){UNIX_USER})", UNIX_USER_ATTRIBUTES),
    Search("sssd-uid", "SSSD: user by number", UNIX, f"(&(uidNumber={{id}}){UNIX_USER})", UNIX_USER_ATTRIBUTES),
    Search("sssd-group", "SSSD: team by name", UNIX, f"(&(cn={{unix_team}}){UNIX_GROUP})", f"{UNIX_GROUP_ATTRIBUTES} memberuid"),
    Search("sssd-gid", "SSSD: team by number", UNIX, f"(&(gidNumber={{team_id}}){UNIX_GROUP})",
           f"{UNIX_GROUP_ATTRIBUTES} memberuid"),
    Search("sssd-groups", "SSSD: groups of a user", UNIX, f"(&(memberuid={{login}}){UNIX_GROUP})", UNIX_GROUP_ATTRIBUTES),
    contacts("exact", "whole name", "{name}"),
    contacts("prefix", "prefix of 2 letters", "{last:.2}*"),
    containing("part2", "2 letters", "{last:.2}"),
    containing("absent", "2 letters that nobody has", "q{last:.1}"),
    containing("part3", "3 letters", "{last:.3}"),
    containing("part", "4 letters", "{last:.4}", changing=True),
    containing("part8", "8 letters", "{login:.8}"),
    Search("contacts-groups", "Roundcube: groups, 4 letters", GROUPS, "(&(objectClass=groupOfNames)(cn=*{team:.4}*))", "cn",
           size_limit=15, table=CONTAINING, target=2),
    Search("gitea-groups", "Gitea: groups of a user, with all attributes", GROUPS, "(member={dn})", "", table=BULKY, target=5,
           warm_up="(cn=department*)", variants=(SMALL, LARGE, CHANGING)),
    Search("sssd-staff", "SSSD: the group of all users, as `memberUid`", UNIX, f"(&(cn={{unix_staff}}){UNIX_GROUP})",
           f"{UNIX_GROUP_ATTRIBUTES} memberuid", table=BULKY, variants=(SMALL, LARGE, CHANGING)),
    Search("staff", "The group of all users, as `member`", GROUPS, "(cn=staff)", "member", table=BULKY, target=None),
    Search("gitea-sync", "Gitea: synchronizing all users", PEOPLE, f"(&{STAFF}{any_of('uid mail', '*')})", GITEA_ATTRIBUTES,
           table=BULKY, target=None),
    Search("changed", "Users who have changed since a time", PEOPLE, "(modifyTimestamp>=29990101000000Z)", "uid", table=BULKY,
           target=None),
]
