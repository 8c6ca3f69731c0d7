# Shell functions for the sessions of this recording, in addition to those of the release before it.
. "$RELEASE/../8e699fd5/functions.sh"
thumb=%F0%9F%91%8D

# Hides the values that differ in every run.
masked() {
    sed -E 's/"(client_secret|cursor|clock|roll|key)":"[^"]*"/"\1":"<varies>"/g; s/"warnings":\[[^]]*\]/"warnings":[]/
        s,/hooks/[A-Za-z0-9_-]+,/hooks/<secret>,
        s/^[0-9]{16} /<id> /; s/([0-9]{4}-[0-9]{2}-[0-9]{2} )?[0-9]{2}:[0-9]{2}(:[0-9]{2})? /<time> /'
}
# Access tokens, which are in LOGIN.token, save the time of checking a password for each request.
# They do not cover private rooms, direct messages and blocks.
add_tokens() { for login; do herald token $login --token-file backend.token >$login.token; done; }
add_users() {
    add_token; (umask 077; herald admin token add backend --scope act-as --act-for-everyone --data data >backend.token)
    for login; do herald create $login "User $login" -p $login-password; done
    add_tokens "$@"
}
by() { login=$1; shift; HERALD_TOKEN=$(cat $login.token) herald "$@" --server $at; }
user() { login=$1 method=$2 path=$3; shift 3; ask -X $method "$at/v1/$path" -H "Authorization: Bearer $(cat $login.token)" -H "$json" "$@"; }
basic() { ask -X $2 "$at/v1/$3" -u $1:$1-password; }
# Prints the ID of the file NAME that LOGIN has uploaded.
file_id() { curl -s $at/v1/files -u $1:$1-password | tr '{' '\n' | grep "\"name\":\"$2\"" | field id; }

picture() { echo iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg== | base64 -d; }
# Prints a file that needs two requests to upload.
large() { yes 'a line of the large file' | head -c 1100000; }

# Runs a command, and prints the first COUNT pushes and webhook requests: receive COUNT COMMAND...
receive() { python3 "$RELEASE/receiver.py" "$@" | masked; }
subscribe() {
    openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out phone.pem
    browser $1 $at/v1/push; field key last >vapid.key
    browser $1 -X PUT $at/v1/push -d "{\"endpoint\":\"http://127.0.0.1:9000/push\",\"keys\":{\"auth\":\"$(printf 0123456789abcdef | base64url)\",
        \"p256dh\":\"$(openssl pkey -in phone.pem -pubout -outform DER | tail -c 65 | base64url)\"}}"
}

# --- The protected site tv, whose cookie is in tv.cookie
# Sends the proxy's check of URI, and prints the response's headers: forward ROUTE URI [OPTION...]
forward() { route=$1 uri=$2; shift 2; curl -s -o /dev/null -D - $at/forward/$route -H 'X-Forwarded-Method: GET' -H "X-Forwarded-Uri: $uri" "$@" | tr -d '\r'; }
header() { sed -n "s/^$1: \([^;]*\).*/\1/p" $2; }
enter_site() {
    forward tv / -H 'Sec-Fetch-Mode: navigate' >started
    callback=$(curl -s -o /dev/null -w '%{redirect_url}' -b $1.jar "$(header Location started | sed s/localhost/127.0.0.1/)")
    forward tv "${callback#https://tv.example.net}" -H 'Sec-Fetch-Mode: navigate' -H "Cookie: $(header Set-Cookie started)" | header Set-Cookie >tv.cookie
}
check_site() { forward ${1:-tv} / -H "Cookie: $(cat tv.cookie)" | grep -E '^(HTTP|Remote-)'; }
