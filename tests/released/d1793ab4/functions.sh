# Shell functions for the sessions of this recording, in addition to those of the releases before it.
. "$RELEASE/../bbf802a2/functions.sh"

# Copies the site file, and creates the secret files that it names.
prepare_site() (
    umask 077; cp "$RELEASE/../d1793ab4/stopped/site.yaml" .; echo ida-password >ida.secret
    for name in board bot alerts prometheus; do openssl rand -hex 32 >$name.secret; done
)
# Saves an access token of the application bot in bot.tokens.
authorize_bot() { client bot token -d grant_type=client_credentials; cp last bot.tokens; }
# Prints the status with which the access token of APP reads each room: reads APP to=ROOM|with=LOGIN...
reads() {
    token=$(field access_token $1.tokens); shift
    for room; do echo $room $(status -H "Authorization: Bearer $token" "$at/v1/messages?$room"); done
}
# Prints the state of LOGIN in the thread of root.id. It prints text, because a replay ignores the values of JSON numbers.
thread_state() {
    user $1 GET "threads?to=ops&thread=$(cat root.id)" >/dev/null
    echo "$1: following $(field following last), unread $(field unread last)"
}
