# Shell functions for the sessions of this recording, in addition to those of the releases before it.
. "$RELEASE/../567429ba/functions.sh"
general=ffffffff-ffff-ffff-ffff-ffffffffffff

# Hides the values that differ in every run, and the texts for people, whose wording may change.
masked() {
    sed -E 's/"(client_secret|free_name)":"[^"]*"/"\1":"<varies>"/g; s/"(warnings|qr_code)":\[[^]]*\]/"\1":[]/g
        s/^[0-9]{16} /<id> /; s/([0-9]{4}-[0-9]{2}-[0-9]{2} )?[0-9]{2}:[0-9]{2}(:[0-9]{2})?( |$)/<time>\3/g'
}
# Sends a request with the cookie of LOGIN: signed LOGIN METHOD PATH [OPTION...]
signed() { login=$1 method=$2 path=$3; shift 3; browser $login -X $method "$at/v1/$path" "$@"; }

# --- Sign-up links, which are in NAME.link
check_link() { ask $at/v1/signups/check --json "{\"signup\":\"$(cut -d= -f2 $1.link)\"}"; }
# sign_up NAME LOGIN
sign_up() {
    ask $at/v1/identities --json "{\"signup\":\"$(cut -d= -f2 $1.link)\",\"login\":\"$2\",\"password\":\"$2-password\",
        \"name\":\"User $2\",\"email\":\"$2@example.org\"}"
}

# --- Linux hosts, whose application is servers
# Prints the public key whose 32 bytes are the hash of NAME.
public_key() { echo "ssh-ed25519 $({ printf '\0\0\0\013ssh-ed25519\0\0\0\040'; printf $1 | sha256; } | base64 -w0)"; }
search_unix() {
    ldapsearch -xLLL -o ldif-wrap=no -H ldap://127.0.0.1:3890 -D cn=servers,ou=apps,dc=herald -w "$(cat servers.secret)" \
        -b ou=unix,dc=herald "$@" | grep .
}
# bind_unix NAME PASSWORD
bind_unix() { ldapwhoami -x -H ldap://127.0.0.1:3890 -D uid=$1,ou=users,ou=unix,dc=herald -w "$2"; }

# Opens the protected site with the app password in LOGIN-tv.app.
open_site() { forward tv / -u "$1:$(cat $1-tv.app)" | grep -E '^(HTTP|Remote-User)'; }
# Creates the server's missing backup_dir. The server then takes a backup, which gets a name without its date.
await_backup() {
    mkdir -m 700 backups; kill -HUP $SERVER
    until [ -e backups/*.backup ]; do sleep 0.05; done
    mv backups/*.backup backups/shared.backup
}
# Prints the UUID of the only user room.
room_id() { admin "$at/v1/rooms?all=true" >/dev/null; field uuid last; }
