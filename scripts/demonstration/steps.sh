# shellcheck shell=bash
# The steps of docs/demonstrations.md that take more than one herald or curl command. scripts/demo sources this file, and
# runs step_NAME for the command NAME. It provides $folder and the functions herald, quietly, cluster_folder,
# start_time and die.
# shellcheck disable=SC2154
set -euo pipefail

# tcp_port NAME: prints the TCP port of a node, or of a server of the tree. Its HTTP port is the next one.
tcp_port() {
    local port
    if [[ $1 =~ ^s([1-9])$ && -d $folder/cluster ]]; then
        echo $((3900 + 10 * BASH_REMATCH[1]))
    else
        read -r port _ 2>/dev/null <"$folder/$1.options" || die "this demonstration has no server $1"
        echo "$port"
    fi
}

# first_line NAME ARG...: runs the client, and prints NAME with its first line. Any further lines are hints.
first_line() {
    local output
    output=$(herald "${@:2}" 2>&1) || true
    output=${output%%$'\n'*}
    echo "$1: ${output#herald: }"
}

# Sorting by the first word of the result puts "created" before "refused", and the reverse order puts "registered" first.
step_race() {
    local name
    if [ -d "$folder/cluster" ]; then
        for name in s1 s2 s3; do
            first_line $name create "$1" "${1^}" --server "http://127.0.0.1:$(($(tcp_port $name) + 1))" &
        done | sort -k 2
    else
        for name in north south; do
            first_line $name register "$1" --password "secret-$name" --server "127.0.0.1:$(tcp_port $name)" &
        done | sort -rk 2
    fi
}

step_events() {
    [ -e "$folder/events.seen" ] || die 'events needs a demonstration that was started with the command cluster'
    tail -n "+$(($(<"$folder/events.seen") + 1))" "$folder/events.log" | grep -v '^herald: ' || true
}

step_clock() {
    local status
    status=$(herald cluster status)
    grep -m 1 -o 'revision [0-9]*' <<<"$status"
}

# The client saves each server's URL and connection time. The third digit of a port is the node's rank.
step_fastest() {
    local times used
    for _ in 1 2 3; do herald cluster status >/dev/null; done
    times=$(sort -nk 2 "$folder/state/herald/servers" | sed -E 's|^http://127.0.0.1:39(.)1 ([0-9]+).*|s\1: \2 microseconds|')
    echo "$times"
    used=$(herald status | sed -n 's/^node: *\(s[0-9]*\).*/\1/p') || true # Any problem of the node gives status 1.
    [ "$used" = "${times%%:*}" ] || die "the next request went to ${used:-no node}, which is not the fastest server"
    echo "the next request went to $used, the fastest server"
}

step_reverse-lookup() {
    local uuid
    uuid=$(herald lookup "$1" | sed -n 's/^uuid *//p')
    echo "$1 has the UUID $uuid"
    herald reverse-lookup "$uuid"
}

# The feed never ends, so curl reads it for two seconds and then exits with status 28.
step_changes() {
    local port
    port=$(($(tcp_port "$1") + 1))
    { curl -q -sN --max-time 2 "http://127.0.0.1:$port/v1/changes?since=0" || [ $? = 28 ] || die "$1 did not send its change feed"; } |
        sed -nE 's/^data: \{"clock":"[0-9]+\.([0-9]+)","kind":"([a-z_]+)"(.*"(key|login)":"([^"]*)")?.*/revision \1: \2 \5/p' | sed 's/ $//'
}

# The page cannot name the winner of a random election, so this step checks it. It also waits until `events` has the result.
# The status can still list a coordinator that was just killed, so the winner's process must be running.
step_await-highest() {
    local status winner deadline=$((SECONDS + 60))
    while [ $SECONDS -le $deadline ]; do
        status=$(herald cluster status 2>&1) || true
        winner=$(sed -n 's/^ *\(s[0-9]*\) drew */\1 /p' <<<"$status" | sort -nk 2 | tail -n 1)
        winner=${winner% *}
        if [[ $status == *"coordinator $winner (random)"* ]] && start_time "$(<"$(cluster_folder)/${winner#s}/pid")" >/dev/null &&
            grep -q 'rule is now: random' "$folder/events.log" &&
            grep -qE "$winner is now the coord|coordinator: $winner" "$folder/events.log"; then
            echo "$winner has the highest number of the online nodes, and is the coordinator"
            return
        fi
        sleep 0.1
    done
    die "the node with the highest random number is not the coordinator after a minute:"$'\n'"$status"
}

step_log() {
    local name log=$folder/$1.log
    if [[ $1 =~ ^s[0-9]+$ || -e $folder/$1.options ]]; then
        [ $# -le 2 ] || die 'log takes one server and one text'
        [ -e "$log" ] || log=$(cluster_folder)/${1#s}/log
        grep -F -- "${2:-}" "$log" | tail -n 1 || die "the log of $1 has no such line"
        return
    fi
    for name; do
        [ -e "$folder/$name.log" ] || die "this demonstration has no client $name"
        echo "$name: $(tail -n 1 "$folder/$name.log")"
    done
}

step_files() {
    local name
    for name; do
        [ -e "$folder/$name/settings/security.ini" ] || die "no mirror has written $name/settings/security.ini yet"
        echo "$name/accounts.csv: $(tail -n +2 "$folder/$name/accounts.csv" | cut -d , -f 1 | sort | xargs)"
        echo "$name/settings/security.ini: $(<"$folder/$name/settings/security.ini")"
    done
}

step_edit() {
    [[ $1 =~ ^[a-z]+/settings/[^/]+$ && -e $folder/$1 ]] || die "$1 is not a mirror's setting, such as office/settings/security.ini"
    echo "$2" >"$folder/$1"
}

# Both commands warn that a real server should be private and use TLS, which does not apply on the loopback interface.
step_unix() {
    local data account
    data=$(cluster_folder)/1/data
    [ -s "$folder/hosts.txt" ] || quietly app add servers --unix --everyone --data "$data" >"$folder/hosts.txt"
    account=$(quietly unix add "$1" --data "$data")
    echo "$1 has a Unix account with the user ID ${account%% *}"
}

step_ldap() {
    local secret port
    [ -s "$folder/hosts.txt" ] || die 'no Linux hosts are registered; run: ./scripts/demo unix LOGIN'
    secret=$(sed -n 's/^client_secret:\{0,1\} *//p' "$folder/hosts.txt")
    port=$(($(tcp_port "$1") + 5))
    curl -q -sSu "cn=servers,ou=apps,dc=herald:$secret" "ldap://127.0.0.1:$port/ou=unix,dc=herald??sub?(uid=$2)" |
        grep -Eo '(homeDirectory|uidNumber).*' | sort
}

# Prints the responses until the server closes the connection, or for ten seconds.
step_send() {
    local port
    port=$(tcp_port "$1")
    exec 3<>"/dev/tcp/127.0.0.1/$port"
    echo "$2" >&3
    timeout 10 cat <&3 || [ $? = 124 ]
}

# receive COMMAND: prints the next message of that kind.
receive() {
    local line
    line=$(timeout 10 grep -m 1 "$1" <&3) || die "the server sent no $1 within ten seconds"
    echo "< $line"
}

step_peer() {
    local port hello='{"command":"AUTHENTICATE","secret":"sesame"}'
    port=$(tcp_port "$1")
    exec 3<>"/dev/tcp/127.0.0.1/$port"
    echo "> $hello"
    echo "$hello" >&3
    receive SERVER_ANNOUNCE
    # A function would keep a copy of the connection while it is closed for the client.
    (exec 3>&-; herald register "$2" --password alp --server "127.0.0.1:$port") &
    receive LOCK_REQUEST
    exec 3>&-
    wait $!
}
