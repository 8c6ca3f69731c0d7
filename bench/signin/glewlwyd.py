"""Glewlwyd, an OpenID Connect provider in C, with one client and the settings that make a token cheapest.

Its client secret is stored unhashed, and its tokens are signed with HMAC instead of RSA. Glewlwyd keeps these settings in its
database, so they are written there before it starts."""

import contextlib
import json
import pathlib
import sqlite3

from shared import peers

CLIENT, SECRET = "bench", "TheSecretOfAServerThatLivesForOneRun0123456"
MODULES = {"user_module": "user", "user_middleware_module": "user_middleware", "client_module": "client",
           "user_auth_scheme_module": "scheme", "plugin_module": "plugin"}
UNUSED_GRANTS = "code", "token", "id-token", "none", "password", "refresh", "device"
PLUGIN = {"iss": "http://127.0.0.1", "jwt-type": "sha", "jwt-key-size": "256", "key": SECRET, "allow-non-oidc": True,
          "access-token-duration": 3600, "refresh-token-duration": 3600, "code-duration": 60, "subject-type": "public",
          "auth-type-client-enabled": True, **{f"auth-type-{grant}-enabled": False for grant in UNUSED_GRANTS}}
CLIENT_PROPERTIES = {"client_secret": SECRET, "authorization_type": "client_credentials",
                     "token_endpoint_auth_method": "client_secret_post"}


def configuration(site: peers.Site) -> list[str]:
    return [f"port={site.port}", 'bind_address="127.0.0.1"', f'external_url="http://127.0.0.1:{site.port}"',
            'login_url="login.html"', 'api_prefix="api"', 'log_mode="console"', 'log_level="ERROR"',
            *(f'{key}_path="{site.root}/usr/lib/glewlwyd/{folder}"' for key, folder in MODULES.items()),
            f'database={{type="sqlite3"; path="{site.folder}/glewlwyd.db";}};']


def create_database(package: peers.Package, _config: pathlib.Path, site: peers.Site) -> None:
    (package.root / "usr/lib/glewlwyd/user_middleware").mkdir(exist_ok=True)
    with contextlib.closing(sqlite3.connect(f"{site.folder}/glewlwyd.db")) as database:
        database.execute("PRAGMA synchronous = OFF")  # This applies only to this connection.
        database.executescript((package.root / "usr/share/dbconfig-common/data/glewlwyd/install/sqlite3").read_text())
        database.execute("INSERT INTO g_plugin_module_instance (gpmi_module, gpmi_name, gpmi_parameters) "
                         "VALUES ('oidc', 'oidc', ?)", [json.dumps(PLUGIN)])
        database.execute("INSERT INTO g_scope (gs_name, gs_password_required) VALUES ('stream', 0)")
        database.execute("INSERT INTO g_client (gc_id, gc_client_id, gc_confidential) VALUES (1, ?, 1)", [CLIENT])
        database.execute("INSERT INTO g_client_scope (gcs_id, gcs_name) VALUES (1, 'stream')")
        database.execute("INSERT INTO g_client_scope_client (gc_id, gcs_id) VALUES (1, 1)")
        database.executemany("INSERT INTO g_client_property (gc_id, gcp_name, gcp_value) VALUES (1, ?, ?)",
                             CLIENT_PROPERTIES.items())
        database.commit()


KIND = peers.Kind("glewlwyd", "glewlwyd", "glewlwyd", configuration, ("-c",), prepare=create_database)
