#!/bin/bash
# Lets Herald's users log in to this Debian or Ubuntu host. It sets up SSSD, sshd, home directories and sudo.
# Run it as root, and run it again after you add a local user or group.
#
#   --sudo GROUP        give sudo to this Unix group of Herald, such as herald-ops (default: no group)
#   --servers URL,URL   the ldaps:// URLs of a cluster's nodes (default: Herald's public host name)
#   --ca FILE           trust these CA certificates instead of the system's
#   --secret FILE       read the application's secret from FILE instead of asking for it. If Herald does not know
#                       it yet, the host keeps its old secret, and switches once the new one works.
#   --min-id NUMBER     ignore Herald's users and groups below this number (default: 20000)
#   --allow-members NAME,NAME
#                       admit these users of Herald although local groups list them as members
#
# Later runs reuse the options, which are saved in /etc/herald-login. Delete a file there to restore its default.
set -eu
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -o pipefail
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive
umask 022

app='' base='' default_server=''
saved=/etc/herald-login
mark='# Written by the script from herald app show --sssd, which overwrites any changes.'
declare -A option=([sudo]='' [servers]='' [ca]='' [secret]='' [min-id]='' [allow-members]='')

die() {
    echo "$0: $*" >&2
    exit 1
}

warn() {
    echo "$0: warning: $*" >&2
}

read_options() {
    local name given=' '
    for name in "${!option[@]}"; do
        [ ! -e "$saved/$name" ] || option[$name]=$(<"$saved/$name")
    done
    old_secret=${option[secret]}
    [ ! -e "$saved/next-secret" ] || option[secret]=$(<"$saved/next-secret")
    while [ $# -gt 0 ]; do
        case $1 in
            --sudo | --servers | --min-id | --allow-members) option[${1#--}]=${2:-} ;;
            --ca | --secret) option[${1#--}]=$(cat -- "${2:-}" 2>/dev/null) || die "$1 needs the name of a readable file" ;;
            *) die "unknown option; the options are --sudo, --servers, --ca, --secret, --min-id and --allow-members" ;;
        esac
        [ -n "${option[${1#--}]}" ] || die "$1 needs a value that is not empty"
        [[ $given != *" $1 "* ]] || die "$1 can be given only once"
        given+="$1 "
        shift 2
    done
    servers=${option[servers]:-$default_server} min_id=${option[min-id]:-20000}
    [[ $servers, =~ ^(ldaps://[][A-Za-z0-9.:_-]+,)+$ ]] || die '--servers needs ldaps:// URLs, separated by commas'
    [[ $min_id =~ ^[1-9][0-9]{3,8}$ ]] || die '--min-id needs a number from 1000 to 999999999'
    [[ ${option[allow-members]} =~ ^[a-z0-9._,-]*$ ]] || die '--allow-members needs Unix names, separated by commas'
    [[ ${option[sudo]} =~ ^[a-z0-9._-]*$ ]] || die '--sudo needs the Unix name of one group; see herald unix list'
    if [ -z "${option[secret]}" ] && [ -t 0 ]; then
        read -rsp "Secret of the application $app: " 'option[secret]'
        echo
    fi
    read -r 'option[secret]' <<<"${option[secret]%$'\r'}" # Editors add spaces and carriage returns.
    [ -n "${option[secret]}" ] || die "the secret of the application $app is missing; use --secret FILE"
}

check_host() {
    [[ -x /usr/bin/apt-get && -d /run/systemd/system ]] || die 'this script needs Debian or Ubuntu with systemd'
    [ ! -s /etc/sssd/sssd.conf ] || grep -qxF "$mark" /etc/sssd/sssd.conf ||
        die '/etc/sssd/sssd.conf has another configuration; to replace it, move it away first'
}

# Succeeds if standard input sets an AuthorizedKeysCommand other than SSSD's, outside a comment.
has_other_key_command() {
    sed -E '/^\s*[#;]/d; s|AuthorizedKeysCommand\W+usr/bin/sss_ssh_authorizedkeys||Ig' | grep -iE 'AuthorizedKeysCommand\b' >/dev/null
}

# files_with_key_command FILE...
files_with_key_command() {
    local file
    for file; do
        if [ -f "$file" ] && has_other_key_command <"$file"; then echo "$file"; fi
    done | paste -sd' '
}

ssh_property() {
    systemctl show --value -p "$1" ssh.service
}

# sshd's command line overrides its configuration, and sshd -T does not show it.
check_sshd_options() {
    local files sources properties=EnvironmentFiles
    # A later drop-in may have replaced the command of a unit file.
    if ssh_property ExecStart,Environment | has_other_key_command; then properties+=,FragmentPath,DropInPaths; fi
    read -ra files <<<"$(ssh_property "$properties" | paste -sd' ')"
    sources=$(files_with_key_command "${files[@]}")
    if [ -z "$sources" ] && tr '\0' ' ' 2>/dev/null <"/proc/$(ssh_property MainPID)/cmdline" | has_other_key_command; then
        sources='the running ssh.service (see systemctl status ssh)'
    fi
    [ -z "$sources" ] || die "sshd's command line has another AuthorizedKeysCommand, from $sources; remove that option or its" \
        'package first, and run: systemctl daemon-reload && systemctl restart ssh'
}

check_sshd() {
    local command
    mkdir -p /run/sshd
    key_command_files=$(files_with_key_command /etc/ssh/sshd_config /etc/ssh/sshd_config.d/*.conf)
    command=$(sshd -T 2>/dev/null | sed -n 's/^authorizedkeyscommand //p') || true
    [[ ${command:-none} =~ ^(none|/usr/bin/sss_ssh_authorizedkeys) ]] ||
        die "sshd already has the AuthorizedKeysCommand $command; remove it from ${key_command_files:-/etc/ssh} first"
    check_sshd_options
}

install_packages() {
    [ "$(dpkg-query -Wf '${db:Status-Status}\n' "$@" 2>/dev/null | grep -cx installed)" -lt $# ] || return 0
    apt-get -q update
    apt-get -qy install --no-install-recommends "$@"
}

# Herald's users have private groups, so each local name and number is closed to both users and groups.
# The names are also listed in lower case, because sudo ignores case.
list_local_accounts() {
    local_names=$(awk -F: '$1 ~ /^[A-Za-z][A-Za-z0-9._-]*$/ { print $1; print tolower($1) }' /etc/passwd /etc/group |
        sort -u | paste -sd,)
    # A local group may still list a deleted user, whose rights would pass to a Herald user of that name.
    hidden_members=$({ cut -d: -f4 /etc/group; [ ! -e /etc/gshadow ] || cut -d: -f3,4 /etc/gshadow; } | tr ':,[:blank:]' '\n' |
        awk -v known=",$local_names,${option[allow-members]}," '/^[a-z][a-z0-9._-]*$/ && !index(known, "," $0 ",")' |
        sort -u | paste -sd,)
    local_numbers=$({ cut -d: -f3,4 /etc/passwd; cut -d: -f3 /etc/group; } | tr : '\n' | sort -nu |
        awk -v least="$min_id" '$1 + 0 >= least { printf "(!(gidNumber=%s))", $1 }')
    # The filter repeats min_id, which SSSD does not apply to a user's supplementary groups.
    number_filter="(&(gidNumber>=$min_id)$local_numbers)"
}

# query URL OPTION...
query() {
    local ca=/etc/ssl/certs/ca-certificates.crt
    [ -z "${option[ca]}" ] || ca=$work/ca
    LDAPTLS_CACERT=$ca LDAPTLS_REQCERT=demand ldapsearch -xLLL -o nettimeout=10 -H "$@"
}

# search URL users|groups FILTER ATTRIBUTE: prints the attribute's values, sorted. The secret appears on no command line.
search() {
    query "$1" -D "cn=$app,ou=apps,$base" -y "$work/secret" -b "ou=$2,ou=unix,$base" -o ldif-wrap=no "$3" "$4" |
        sed -n "s/^$4: //p" | sort -u
}

# ldapsearch has one message for a closed port and a bad certificate. Only its debug output tells them apart.
explain_failure() {
    local cause
    cause=$(query "$1" -d 1 -s base -b '' 2>&1 | grep -am 1 '^TLS: ') || true
    warn "$1 does not work${cause:+; check its certificate and --ca ($cause)}"
}

# Herald reports invalid credentials (49) only for a secret that it does not know. A former secret finds no entries (32).
postpone_unknown_secret() {
    local status=0
    next_secret=''
    [[ -n $old_secret && $old_secret != "${option[secret]}" ]] || return 0
    search "$servers" groups '(cn=root)' cn 2>/dev/null || status=$?
    [ "$status" -eq 49 ] || return 0
    [ "${#option[secret]}" -ge 32 ] || die 'a secret has at least 32 characters; create one with: openssl rand -hex 32'
    next_secret=${option[secret]}
    option[secret]=$old_secret
    printf %s "$old_secret" >"$work/secret"
}

check_servers() {
    local url urls
    IFS=, read -ra urls <<<"$servers"
    working_server=''
    for url in "${urls[@]}"; do
        if search "$url" groups '(cn=root)' cn; then working_server=$url; else explain_failure "$url"; fi
    done
    [ -n "$working_server" ] || die 'no server works, so the login settings are unchanged; check the secret (--secret),' \
        'the host name and firewall (--servers), and the certificate (--ca)'
}

find_sudo_group() {
    [ -n "${option[sudo]}" ] || return 0
    [[ ,$local_names, != *",${option[sudo]},"* ]] ||
        die "${option[sudo]} is a local user or group; give --sudo a group of Herald with another name"
    sudo_id=$(search "$working_server" groups "(&(cn=${option[sudo]})$number_filter)" gidNumber)
    [[ $sudo_id =~ ^[0-9]+$ ]] ||
        die "Herald has no Unix group ${option[sudo]} whose number this host accepts; choose --sudo from herald unix list"
}

# list_names users|groups ATTRIBUTE: saves the names that Herald has, and those that pass this host's filters.
list_names() {
    search "$working_server" "$1" '(gidNumber=*)' "$2" >"$work/all-$1"
    search "$working_server" "$1" "$number_filter" "$2" | comm -23 - <(tr , '\n' <<<"$local_names" | sort) >"$work/visible-$1"
}

# Collects the facts for report(). It runs before any setting changes, because a search can fail.
compare_accounts() {
    local home
    list_names users uid
    list_names groups cn
    hidden_users=$(comm -23 "$work"/{all,visible}-users | paste -sd,)
    hidden_groups=$(comm -23 "$work"/{all,visible}-groups | comm -23 - "$work/all-users" | paste -sd,)
    # A private group lists no members, and has its user's name.
    [ -z "${option[sudo]}" ] ||
        sudo_users=$({ echo "${option[sudo]}"; search "$working_server" groups "(cn=${option[sudo]})" memberUid; } | sort |
            comm -12 - "$work/visible-users" | comm -23 - <(tr , '\n' <<<"$hidden_members"))
    open_homes=$(search "$working_server" users "$number_filter" homeDirectory | while read -r home; do
        [ ! -d "$home" ] || find "$home" -maxdepth 0 -type d -uid "+$((min_id - 1))" -perm /o=rw
    done | paste -sd' ')
}

# write_file MODE FILE: replaces FILE with the mark and the standard input.
write_file() {
    { echo "$mark"; cat; } >"$work/file"
    install -m "$1" "$work/file" "$2"
}

save_options() {
    local name
    for name in "${!option[@]}"; do
        [ -z "${option[$name]}" ] || install -Dm 600 "$work/$name" "$saved/$name"
    done
    [ -z "${option[ca]}" ] || chmod 644 "$saved/ca"
}

configure_sssd() {
    local ca=/etc/ssl/certs/ca-certificates.crt
    [ -z "${option[ca]}" ] || ca=$saved/ca
    write_file 600 /etc/sssd/sssd.conf <<EOF
[sssd]
domains = herald

[nss]
filter_users = $local_names${hidden_members:+,$hidden_members}
filter_groups = $local_names
memcache_timeout = 5

[pam]
# A host cannot see that a password was replaced, so a cached password expires after this many days.
offline_credentials_expiration = 30
# Otherwise sudo adds a notice of that expiry to the standard output of its command.
pam_verbosity = 0

[domain/herald]
id_provider = ldap
chpass_provider = none
sudo_provider = none
autofs_provider = none
ldap_uri = $servers
ldap_tls_reqcert = demand
ldap_tls_cacert = $ca
ldap_default_bind_dn = cn=$app,ou=apps,$base
ldap_default_authtok = ${option[secret]}
ldap_schema = rfc2307
ldap_search_base = ou=unix,$base
ldap_user_search_base = ou=users,ou=unix,$base?subtree?$number_filter
ldap_group_search_base = ou=groups,ou=unix,$base?subtree?$number_filter
min_id = $min_id
case_sensitive = true
entry_cache_timeout = 60
# During an outage, SSSD also trusts expired entries. Refresh them even if nobody looks them up.
refresh_expired_interval = 45
cache_credentials = true
# While Herald is unreachable, retry at a fixed interval instead of backing off to an hour.
offline_timeout = 30
offline_timeout_max = 0
EOF
    systemctl stop sssd
    # The cache may hold accounts that the new filters exclude.
    rm -f /var/lib/sss/db/{cache,timestamps}_herald.ldb
    local units=(sssd sssd-{nss,pam,ssh}.socket)
    systemctl enable --quiet "${units[@]}"
    # Several runs in a row would reach systemd's limit on starts. The pattern alone matches no stopped unit.
    systemctl reset-failed "${units[@]}" 'sssd*'
    systemctl start "${units[@]}" || die "SSSD did not start, so Herald's users cannot log in; see journalctl -u 'sssd*'"
}

# SSSD has only one secret, so a service waits until Herald accepts the next one. It also runs after a reboot.
configure_next_secret() {
    local ca=/etc/ssl/certs/ca-certificates.crt unit=herald-next-secret.service
    [ -z "${option[ca]}" ] || ca=$saved/ca
    [ ! -e "/etc/systemd/system/$unit" ] || systemctl disable --quiet --now "$unit"
    rm -f "$saved"/{next-secret,switch-secret} "/etc/systemd/system/$unit"
    [ -n "$next_secret" ] || return 0
    (umask 077 && printf %s "$next_secret" >"$saved/next-secret")
    write_file 600 "$saved/switch-secret" <<EOF
set -eu
umask 077
export LDAPTLS_CACERT=$ca LDAPTLS_REQCERT=demand
cd $saved
until timeout 60 ldapsearch -x -o nettimeout=10 -H ${servers@Q} -D cn=$app,ou=apps,${base@Q} -y next-secret \\
    -b ou=unix,${base@Q} -s base >/dev/null 2>&1; do
    [ -e next-secret ] || exit 0
    sleep 10
done
grep -v '^ldap_default_authtok = ' /etc/sssd/sssd.conf >/etc/sssd/sssd.conf.new
printf 'ldap_default_authtok = %s\n' "\$(<next-secret)" >>/etc/sssd/sssd.conf.new
sync /etc/sssd/sssd.conf.new
mv /etc/sssd/sssd.conf.new /etc/sssd/sssd.conf
systemctl restart sssd
mv next-secret secret
EOF
    write_file 644 "/etc/systemd/system/$unit" <<EOF
[Unit]
Description=Switch SSSD to the next secret once Herald accepts it
ConditionPathExists=$saved/next-secret

[Service]
ExecStart=/bin/bash $saved/switch-secret
Restart=on-failure
RestartSec=10

[Install]
WantedBy=multi-user.target
EOF
    systemctl enable --quiet --now "$unit"
}

# libnss-sss edits this file only when it is first installed.
check_nsswitch() {
    [ "$(grep -cE '^\s*(passwd|group):[^#]*\bsss\b' /etc/nsswitch.conf)" -ge 2 ] ||
        die '/etc/nsswitch.conf does not use SSSD; add sss to its lines passwd and group, and run this script again'
}

configure_pam() {
    pam-auth-update --enable sss --enable mkhomedir
    { grep -q '^[^#]*pam_sss' /etc/pam.d/common-auth && grep -q '^[^#]*pam_mkhomedir' /etc/pam.d/common-session; } ||
        die 'the files /etc/pam.d/common-* were edited; add pam_sss and pam_mkhomedir to them, and run this script again'
    # Debian 12 would create homes that everybody can read. pam-auth-update keeps an added argument.
    sed -i --follow-symlinks -E '/^[^#]*umask=/! s/^[^#]*pam_mkhomedir\.so/& umask=0077/' /etc/pam.d/common-session
    grep -qE '^[^#]*pam_mkhomedir[^#]*umask=[0-7]*[67]\b' /etc/pam.d/common-session ||
        warn 'all users can read new home directories; give pam_mkhomedir umask=0077 in /etc/pam.d/common-session'
}

configure_sshd() {
    write_file 644 /etc/ssh/sshd_config.d/herald.conf <<EOF
AuthorizedKeysCommand /usr/bin/sss_ssh_authorizedkeys
AuthorizedKeysCommandUser nobody
EOF
    [[ $(sshd -T) == *sss_ssh_authorizedkeys* ]] ||
        die 'sshd ignores its new settings; add "Include sshd_config.d/*.conf" to /etc/ssh/sshd_config, and run this script again'
    # After several quick runs, systemd's limit of starts would leave sshd stopped. The reset fails if the unit is not loaded.
    systemctl reset-failed ssh 2>/dev/null || true
    systemctl try-restart ssh
}

# The rule uses the group's number, so that it does not apply to a local group that later gets the same name.
configure_sudo() {
    if [ -n "${option[sudo]}" ]; then
        write_file 440 /etc/sudoers.d/herald <<<"%#$sudo_id ALL=(ALL:ALL) ALL"
    else
        rm -f /etc/sudoers.d/herald
    fi
    # By default, sudo trusts the groups that a shell got at its login.
    grep -qsiE '^\s*Set\s+group_source\s' /etc/sudo.conf || printf '\nSet group_source dynamic\n' >>/etc/sudo.conf
    grep -qiE '^\s*Set\s+group_source\s+dynamic\b' /etc/sudo.conf ||
        warn 'a user who leaves a group keeps its sudo rights in open shells; set group_source to dynamic in /etc/sudo.conf'
}

report() {
    local cause="a local user or group has their name or number, or the number is below $min_id (--min-id)"
    [ -z "$hidden_users" ] || warn "these users of Herald cannot log in: $hidden_users; $cause. Disabling a user in Herald" \
        'does not lock a local account. See "Converting a local account" in the manual, or use herald unix modify'
    [ -z "$hidden_groups" ] || warn "this host ignores these groups of Herald: $hidden_groups; $cause. Use herald unix modify"
    [ -z "$hidden_members" ] || warn 'local groups list these names, so Herald users who have them' \
        "cannot log in: $hidden_members; remove them from /etc/group and /etc/gshadow, or use --allow-members"
    [[ -z ${option[sudo]} || -n $sudo_users ]] || warn "no member of ${option[sudo]} can log in, so nobody gets sudo through it;" \
        "its members need a Unix account (herald unix add) and a group that the application admits (herald app show $app)"
    [ -z "$key_command_files" ] || warn "another AuthorizedKeysCommand is in $key_command_files; if it is in a Match block," \
        "Herald's SSH keys do not work for the matching logins"
    [ -z "$open_homes" ] || warn "some home directories are open to all users; to close them, run: chmod 700 $open_homes"
    echo "Herald's ${hidden_users:+other }users can now log in. Group with sudo: ${option[sudo]:-none}"
    [ -z "$next_secret" ] || echo 'Herald does not know the new secret yet, so this host keeps the old one until you run:' \
        "herald app secret $app --client-secret-file FILE"
}

main() {
    if [ "${1:-}" = --help ]; then
        sed -n '2,/^set /s/^# \{0,1\}//p' "$0"
        return
    fi
    [ "$EUID" -eq 0 ] || die 'run this script as root'
    read_options "$@"
    check_host
    check_sshd
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    for name in "${!option[@]}"; do (umask 077 && printf %s "${option[$name]}" >"$work/$name"); done

    install_packages ldap-utils ca-certificates
    list_local_accounts
    postpone_unknown_secret
    check_servers
    find_sudo_group
    install_packages sssd-ldap libnss-sss libpam-sss openssh-server sudo
    check_sshd # systemd ignores the drop-ins of a service that is not installed.
    list_local_accounts # The packages have added accounts.
    compare_accounts
    save_options
    configure_sssd
    configure_next_secret
    check_nsswitch
    configure_pam
    configure_sshd
    configure_sudo
    report
}

main "$@"
