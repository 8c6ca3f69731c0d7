# Shell functions for the sessions of this recording, in addition to those of the releases before it.
. "$RELEASE/../faf6b301/functions.sh"

# Hides the values that differ in every run, and the texts for people, whose wording may change.
masked() {
    sed -E 's/"(client_secret|access_token|refresh_token|id_token|receipt|cursor|next|last_active|not_active_since)":"[^"]*"/"\1":"<varies>"/g
        s/"(advice|command|error_description)":"[^"]*"/"\1":"<text>"/g; s/"(warnings|qr_code)":\[[^]]*\]/"\1":[]/g
        s/(^| )[0-9]{16}\b/\1<id>/g; s/([0-9]{4}-[0-9]{2}-[0-9]{2} )?[0-9]{2}:[0-9]{2}(:[0-9]{2})?( |$)/<time>\3/g'
}
# Prints the expiry date of LOGIN. It omits the time, because the recorder would mask a complete timestamp.
expiry() { herald user show "$@" --json | field expires_at | cut -c1-10; }
# Repeats a command until it succeeds.
await() { until "$@" >/dev/null; do sleep 0.05; done; }
is_disabled() { herald user show $1 --json | grep '"disabled":true'; }
# Signs LOGIN in to the application wiki, and saves the ID token in LOGIN.id.
open_wiki() { sign_in $1; grant wiki $1; field id_token wiki.tokens >$1.id; }
# Runs a command, and prints the next back-channel logout, which must match LOGIN.id: receive_logout LOGIN COMMAND...
receive_logout() { python3 "$RELEASE/logout_receiver.py" "$@"; }
