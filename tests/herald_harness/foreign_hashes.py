"""Accounts whose password was hashed by another product."""

from .http import Http
from .names import new_name

PASSWORD = "Tulip-4471"
HASHES = {  # of it, as others keep them; every kind by itself is in tests/unit/base/foreign.c
    "bcrypt": "$2y$10$abcdefghijklmnopqrstuuH1oDGdK6c3FmkmrhZo2iiWp5tTDePUe",
    "Unix": "$6$saltstring$N2aVLvCm3Ebdik0FW2w1MQqkmtDry4Tq4PCHlVA5uxV4BTIRJmY4yrFHVg8WGmEWjLtpLHOGYesL1f4rsNVyl.",
    "Debian": "$y$j9T$Xt0Sm1tWmnwnGm3N8JxPb.$Ysr8vjDDNT2xmGNMI5tAwfcqutL.juHBbgCJNobCgM0",
    "Nextcloud": "3|$argon2id$v=19$m=65536,t=4,p=1$c29tZXNhbHRzb21lc2FsdA$fLXVIxTZuFuxdYnc6Ozlq5OAz0BMjL7QhAHOgtlS9Bc",
    "LDAP": "{SSHA}rQ1oNHnheqorbWV+5p08Xbm4xy8BAgP+",
    "OpenLDAP": "{CRYPT}$1$saltsalt$EfVVVbDQAjeoa.OEq4gzc1",
    "WordPress": "$wp$2y$04$abcdefghijklmnopqrstuuWnfkFzFNjFS2VZ3OuoPyby3StPrRBPy",
    "WordPress before": "$P$BzAxmple1lEcVoK.bB10KoHmYHdSHD0",
}


def move(server, token, kind="bcrypt", login=None):
    """Makes an account with a hash of that kind: (login, password) and its path."""
    user = (login or new_name(), PASSWORD)
    with Http(server) as http:
        answer = http.post("/v1/identities", {"login": user[0], "password_hash": HASHES[kind]}, token=token)
    assert answer.status == 201, answer
    return user, f"/v1/identities/{answer.json['uuid']}"


def let_in(server, user):
    with Http(server) as http:
        return http.post("/v1/activities", {"type": "Note"}, user=user).status == 202
