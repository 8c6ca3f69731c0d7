# Shell functions for the sessions of this recording, in addition to those of the releases before it.
. "$RELEASE/../cfcc8117/functions.sh"

# Hides the values that differ in every run, and the texts for people, whose wording may change.
masked() {
    sed -E 's/"(access_token|refresh_token|id_token|client_secret|secret|password|challenge|receipt|n|uri|user_handle)":"[^"]*"/"\1":"<varies>"/g
        s/"(cursor|clock|roll|next|free_name|last_active|not_active_since|version)":"[^"]*"/"\1":"<varies>"/g
        s/"key":"[A-Za-z0-9_-]{80,}"/"key":"<varies>"/; s/,"command":"[^"]*"/,"command":"<text>"/g
        s/"(advice|error_description|refused)":"[^"]*"/"\1":"<text>"/g; s/"(warnings|qr_code)":\[[^]]*\]/"\1":[]/g
        s/herald_(at|app)_[A-Za-z0-9_-]+/<token>/; s,/hooks/[A-Za-z0-9_-]+,/hooks/<secret>,
        s/(^|")[a-z0-9]{4,5}(-[a-z0-9]{4,5}){1,3}("|$)/\1<code>\3/g
        s/(^| )[0-9]{16}\b/\1<id>/g; s/([0-9]{4}-[0-9]{2}-[0-9]{2} )?[0-9]{2}:[0-9]{2}(:[0-9]{2})?( |$)/<time>\3/g'
}
receive() { python3 "$RELEASE/../567429ba/receiver.py" "$@" | masked; }
receive_logout() { python3 "$RELEASE/../bbf802a2/logout_receiver.py" "$@"; }
# Subscribes until a line matches PATTERN, and prints the events: events PATTERN CURL_ARGUMENT...
events() {
    pattern=$1; shift; : >events
    curl -sN "$@" >>events & await grep "$pattern" events; kill $!
    grep -E '^(event|data)' events | sed -E 's/"name":\["[^".]*"/"name":["<id>"/'; rm events
}
# Prints the ID of the message that bob finds with a word.
id_of() { as bob history --search $1 | cut -d' ' -f1; }

# Starts a server on the folder `data` for one step, and stops it again.
serve() { heraldd --data data --reel-segments 4 "$@" >log 2>&1 & server=$!; await herald admin health --data data; }
stop() { kill $server; wait $server; }
# Runs SQL on the database in `data`, and prints the rows.
sql() { python3 -c 'import sqlite3, sys; [print(*row) for row in sqlite3.connect("data/state.db", autocommit=True).execute(sys.argv[1])]' "$1"; }
# Makes the messages of LOGIN count as BYTES: charge LOGIN BYTES
charge() {
    sql "UPDATE usage SET bytes = $2 WHERE uuid = (SELECT uuid FROM accounts WHERE login = '$1')"
    sql 'UPDATE history SET bytes = (SELECT sum(bytes) FROM usage)'
}
post_bytes() { status "$at/v1/activities?$2" -u $1:$1-password --json "{\"text\":\"$(head -c $3 /dev/zero | tr '\0' x)\"}"; }
# Creates the users of a Mattermost export, with the usual passwords.
import_users() {
    add_token; herald user import - --format jsonl --email-verified yes <$1; shift
    for login; do herald user modify $login --new-password $login-password --data data; done
}
