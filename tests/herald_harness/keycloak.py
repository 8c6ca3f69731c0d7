"""Builds a realm export in the format of Keycloak's `kc.sh export`. All values are invented."""

import base64
import hashlib
import json
import uuid
from typing import Any

PASSWORD = "a password from Keycloak"


def credential(kind: str, secret: dict[str, Any], data: dict[str, Any]) -> dict[str, Any]:
    return {"id": str(uuid.uuid4()), "type": kind, "createdDate": 1700000000000, "secretData": json.dumps(secret),
            "credentialData": json.dumps(data)}


def user(login: str, *factors: str, **fields: Any) -> dict[str, Any]:
    """Returns a user with PASSWORD, and with a credential of each type in `factors`."""
    salt = b"sixteen bytes of"
    digest = hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), salt, 27500)
    value, coded_salt = (base64.b64encode(raw).decode() for raw in (digest, salt))
    password = credential("password", {"value": value, "salt": coded_salt, "additionalParameters": {}},
                          {"hashIterations": 27500, "algorithm": "pbkdf2-sha256", "additionalParameters": {}})
    return {"id": str(uuid.uuid4()), "username": login, "firstName": "Nora", "lastName": "Veen", "email": f"{login}@example.org",
            "emailVerified": True, "createdTimestamp": 1700000000000, "enabled": True, "totp": "otp" in factors,
            "credentials": [*(credential(kind, {}, {}) for kind in factors), password], "disableableCredentialTypes": [],
            "requiredActions": [], "realmRoles": ["default-roles-acme"], "notBefore": 0, "groups": [], **fields}


def service_account(client: str) -> dict[str, Any]:
    person = user(f"service-account-{client}", serviceAccountClientId=client, credentials=[], emailVerified=False)
    return {field: value for field, value in person.items() if field not in ("firstName", "lastName", "email")}


def realm(*users: dict[str, Any]) -> str:
    return json.dumps({"id": str(uuid.uuid4()), "realm": "acme", "enabled": True,
                       "roles": {"realm": [{"id": str(uuid.uuid4()), "name": "default-roles-acme", "composite": True}]},
                       "groups": [{"id": str(uuid.uuid4()), "name": "staff", "path": "/staff", "subGroups": []}],
                       "users": users, "clients": [{"id": str(uuid.uuid4()), "clientId": "wiki", "enabled": True}]},
                      indent=2, separators=(",", " : "))
