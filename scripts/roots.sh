# shellcheck shell=bash disable=SC2154,SC2030,SC2031
# Functions with which scripts/env installs packages and creates Debian 13 roots. They use its variables $cache and
# $work (a temporary directory). Every download is checked against a signed package index.

suite=trixie
older_suites=(bookworm bullseye)
policy_mark='# Herald wrote this file for an installation.' # After a kill, the next installation deletes the file.
keyring=/usr/share/keyrings/debian-archive-keyring.gpg

# log_with_progress LOG: appends its input to LOG, and prints the latest line every 15 seconds.
log_with_progress() {
    local line latest='' started=$SECONDS shown=$SECONDS
    tee -a "$1" | while IFS= read -r -t 1 line || [ $? -gt 128 ]; do
        latest=${line:-$latest}
        [ $((SECONDS - shown)) -ge 15 ] || continue
        shown=$SECONDS
        # A mirror's URL would fill the line.
        [[ ! $latest =~ ^(.*\ )[a-z+]+://[^\ ]*\ (.*)$ ]] || latest=${BASH_REMATCH[1]}${BASH_REMATCH[2]}
        printf '  %d:%02d  %.100s\n' $(((shown - started) / 60)) $(((shown - started) % 60)) "$latest" >&2
    done
}

# Locks $cache until the calling subshell exits.
lock_cache() {
    { mkdir -p "$cache" && [ -w "$cache" ]; } 2>/dev/null || die "cannot write to $cache. Set HERALD_CACHE to a writable directory."
    exec 9>"$cache/lock"
    flock --wait 5 9 || { note "waiting for another download into $cache"; flock 9; }
}

# change_packages CMD...: runs apt-get or dpkg. In a root, the machine's user lists are mounted over the root's own, and
# packages must add their users to the latter.
change_packages() {
    [ "${IN_HERALD_ROOT:-}" != 1 ] || set -- unshare --mount sh -c 'umount -q /etc/passwd /etc/group; exec "$@"' sh "$@"
    "$@"
}

# install_packages PACKAGE...: installs packages on this system, as root. The output of apt goes to a log.
install_packages() {
    local log what="$# packages"
    [ $# -gt 3 ] || what=$*
    log=$(mktemp --tmpdir herald-install-XXXXXX.log) # A root shares the temporary directory with the machine.
    chmod 644 "$log"
    note "installing $what with apt-get (log: $log)"
    (
        exec 8>/run/herald-env.lock
        flock 8
        # This policy stops package scripts from starting daemons, unless the administrator has a policy already.
        if [ ! -e /usr/sbin/policy-rc.d ] || grep -qxF "$policy_mark" /usr/sbin/policy-rc.d; then
            trap 'rm -f /usr/sbin/policy-rc.d' EXIT
            printf '#!/bin/sh\n%s\nexit 101\n' "$policy_mark" | install /dev/stdin /usr/sbin/policy-rc.d
        fi
        export DEBIAN_FRONTEND=noninteractive
        echo "Installing $*"
        apt-get -q update
        # By default, Postfix would listen on all interfaces after the next boot. Without a configuration it never starts.
        if [[ " $* " == *' postfix '* ]]; then
            debconf-set-selections <<<'postfix postfix/main_mailer_type select No configuration' || exit
        fi
        install=(apt-get -q -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 install -y --no-install-recommends)
        if [ -n "$(dpkg --audit; ls /var/lib/dpkg/updates)" ]; then # apt refuses to work after an interrupted installation.
            change_packages dpkg --configure --pending
            change_packages "${install[@]}" --fix-broken --no-remove
        fi
        change_packages "${install[@]}" "$@"
    ) 2>&1 </dev/null | log_with_progress "$log" && return
    # dpkg continues after a package has failed, so the cause can be far from the end of the log.
    { grep -m 1 -B 5 -A 2 '^dpkg: error' "$log" && echo ...; tail -n 12 "$log"; } >&2
    die "apt-get could not install $what. Its error message is above, and its full output is in $log."
}

# host_apt ARG...: runs apt-get with this machine's sources and private package lists, which any user can update.
host_apt() {
    local options=(-qq -o "Dir::State::lists=$work/lists" -o "Dir::Cache=$work/cache" -o Debug::NoLocking=1
        -o Acquire::Languages=none -o Acquire::Retries=0)
    if [ ! -d "$work/lists" ]; then
        mkdir -p "$work/lists/partial" "$work/cache/archives/partial"
        chmod 755 "$work" # When root runs apt, it downloads as the user _apt.
        # An unreachable third-party source must not stop the build.
        apt-get "${options[@]}" -q=1 update 2>&1 | log_with_progress "$work/update.log" || true
    fi
    apt-get "${options[@]}" "$@"
}

# unpack_download APT PACKAGE: downloads one package with the function APT and unpacks it into $work/files.
unpack_download() {
    local dir
    dir=$(mktemp -d "$work/download.XXXXXX")
    (cd "$dir" && "$1" download "$2") &>>"$work/update.log" && dpkg-deb --extract "$dir"/*.deb "$work/files"
}

# fail_download MESSAGE...: shows the end of the log, then the message, and exits.
fail_download() {
    tail -n 8 "$work/update.log" >&2
    die "$@"
}

# Prints the URL of a Debian mirror. On other distributions, their debootstrap package contains Debian's default.
find_mirror() {
    local found=${HERALD_MIRROR:-}
    # shellcheck disable=SC2016  # apt expands these fields.
    [ -n "$found" ] || found=$(host_apt indextargets --format '$(ORIGIN) $(SUITE) $(REPO_URI)' 'Created-By: Packages' \
        'Component: main' | sed -n 's/^Debian [^ -]* //p' | sed -n 1p)
    # Debian's cloud images list their mirrors in a file, which does not exist in a root.
    if [[ $found =~ ^mirror\+file:(.*[^/]) ]]; then
        found=$(awk '/^[a-z]/ { print $1; exit }' "${BASH_REMATCH[1]}")
    fi
    if [ -z "$found" ] && unpack_download host_apt debootstrap; then
        found=$(sed -n 's/^DEF_MIRROR="\(.*\)"$/\1/p' "$work/files/usr/sbin/debootstrap")
    fi
    [ -n "$found" ] || fail_download 'cannot find a Debian mirror. Check the network, or set HERALD_MIRROR to the URL of a mirror.'
    echo "$found"
}

# Prints the settings with which apt reaches the network on this machine.
proxy_settings() {
    apt-config dump Acquire | grep -iE '^Acquire::https?::(Proxy|CaInfo)' || true
}

# debian_apt ARG...: runs apt-get as on a Debian system with the packages of $work/debian/status.
# It trusts only the keys in $work/debian/keys.
debian_apt() {
    APT_CONFIG=$work/debian/apt.conf apt-get -qq "$@"
}

# select_suite SUITE: points debian_apt at a Debian release and verifies the release's package index.
select_suite() {
    echo "deb $mirror $1 main" >"$work/debian/sources.list"
    debian_apt -q=1 update 2>&1 | log_with_progress "$work/update.log"
}

# Sets $mirror, and configures debian_apt for Debian 13.
configure_debian_apt() {
    local dir=$work/debian older
    mirror=$(find_mirror)
    mkdir -p "$dir"/{keys,empty,lists/partial,archives/partial}
    touch "$dir/status"
    cat >"$dir/apt.conf" <<EOF
Dir::Etc { main "/dev/null"; parts "$dir/empty"; preferences "/dev/null"; preferencesparts "$dir/empty"; };
Dir::Etc { sourcelist "$dir/sources.list"; sourceparts "$dir/empty"; trusted "$dir/none.gpg"; trustedparts "$dir/keys"; };
Dir::State { lists "$dir/lists"; status "$dir/status"; extended_states "$dir/extended_states"; };
Dir::Cache "$dir";
Debug::NoLocking "true";
Acquire::Languages "none";
Acquire::Retries "3";
APT::Update::Error-Mode "any";
APT::Install-Recommends "false";
APT::Architectures "$(dpkg --print-architecture)";
APT::Sandbox::User "root";
$(proxy_settings)
EOF
    if [ -e "$keyring" ]; then
        cp "$keyring" "$dir/keys/debian.gpg"
    elif unpack_download host_apt debian-archive-keyring; then
        cp "$work/files$keyring" "$dir/keys/debian.gpg"
    else
        fail_download "cannot get Debian's signing keys. Install the package debian-archive-keyring (on Ubuntu it is in universe)."
    fi
    select_suite "$suite" && return
    cp "$work/update.log" "$work/first.log"
    # An old keyring, such as that of Ubuntu 22.04, can verify only an older release. That release has newer keys.
    for older in "${older_suites[@]}"; do
        select_suite "$older" && unpack_download debian_apt debian-archive-keyring &&
            cp "$work/files$keyring" "$dir/keys/debian.gpg" && select_suite "$suite" && return
    done
    mv "$work/first.log" "$work/update.log" # Errors about the older releases would mislead.
    fail_download "cannot download and verify the package index at $mirror. Check the network and that the package" \
        'debian-archive-keyring is up to date, or set HERALD_MIRROR to another mirror.'
}

# download_with_apt ROOT PACKAGE...: downloads the packages and their dependencies, except those that ROOT has.
# It sets $mirror, and lists the files in $archives. apt resumes an interrupted download.
download_with_apt() {
    local root=$1 file size bytes=0
    shift
    configure_debian_apt
    [ ! -d "$root" ] || cp "$root/var/lib/herald-status" "$work/debian/status"
    mkdir -p "$cache/downloads/partial"
    debian_apt install --yes --print-uris "$@" >"$work/uris" 2>>"$work/update.log" ||
        fail_download "cannot find the packages at $mirror. Check their names, or set HERALD_MIRROR to another mirror."
    while read -r _ file size _; do
        archives+=("$cache/downloads/$file")
        bytes=$((bytes + size))
    done <"$work/uris"
    note "downloading and unpacking ${#archives[@]} packages ($((bytes >> 20)) MiB)"
    debian_apt -q=1 install --yes --download-only -o "Dir::Cache::archives=$cache/downloads" "$@" 2>&1 |
        log_with_progress "$work/update.log" ||
        fail_download "cannot download the packages from $mirror. Check the network and the free disk space in $cache."
}

# download_with_debootstrap PACKAGE...: does the same on a machine without apt. It always includes Debian's base system.
download_with_debootstrap() {
    local PATH=$PATH:$system_path architecture names=${*#'?essential'}
    { have debootstrap && have ar; } || die "this machine lacks $(missing_dependencies). Install these, or install" \
        "debootstrap, binutils and Debian's archive keyring so that this script can download them."
    architecture=$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/; s/armv[78]l/armhf/; s/i.86/i386/; s/ppc64le/ppc64el/')
    debootstrap --download-only --force-check-gpg --arch="$architecture" --variant=minbase --include="${names// /,}" \
        "$suite" "$work/bootstrap" ${HERALD_MIRROR:+"$HERALD_MIRROR"} 2>&1 | log_with_progress "$work/update.log" ||
        fail_download "debootstrap failed. It needs network access and Debian's archive keyring."
    mirror=$(sed -n 's/^I: Checking component main on \(.*\)\.\.\.$/\1/p' "$work/update.log" | sed -n 1p)
    archives=("$work"/bootstrap/var/cache/apt/archives/*.deb)
}

# unpack_archive DIR FILE: unpacks a package. With dpkg, it also writes the package's entry for apt to FILE.status.
unpack_archive() {
    echo "Unpacking ${2##*/}"
    if command -v dpkg-deb >/dev/null; then
        { echo 'Status: install ok installed' && dpkg-deb --field "$2" && echo; } >"$2.status" && dpkg-deb --fsys-tarfile "$2"
    elif [[ $(ar t "$2") == *data.tar.gz* ]]; then
        ar p "$2" data.tar.gz | gzip -d
    else
        ar p "$2" data.tar.xz | xz -d
    fi | tar -x -C "$1" --no-same-owner --no-same-permissions --exclude=./usr/share/{doc,info,locale,man}
}

# unpack_packages ROOT DIR PACKAGE...: unpacks the packages that ROOT lacks into DIR. No package script runs, so any user can
# do this. It sets $mirror, and writes ROOT's new list of packages to DIR/var/lib/herald-status.new.
unpack_packages() {
    local root=$1 dir=$2 archives=()
    shift 2
    if have apt-get; then download_with_apt "$root" "$@"; else download_with_debootstrap "$@"; fi
    mkdir -p "$dir"/{etc,usr,var/lib}
    touch "$root/var/lib/herald-status"
    [ ${#archives[@]} = 0 ] || printf '%s\0' "${archives[@]}" |
        xargs -0 -n 1 -P "$(nproc)" bash -o pipefail -c "$(declare -f unpack_archive); unpack_archive \"\$@\"" bash "$dir" 2>&1 |
        log_with_progress "$work/update.log" ||
        fail_download "cannot unpack the packages. The error is above. Check the free disk space, or if a file is damaged, run:" \
            "rm -r $(printf %q "$cache/downloads")"
    have dpkg-deb || archives=()
    cat "$root/var/lib/herald-status" "${archives[@]/%/.status}" >"$dir/var/lib/herald-status.new"
}

# record_packages ROOT PACKAGE...: marks the unpacked packages as complete, and deletes their downloads.
record_packages() {
    mv "$1/var/lib/herald-status.new" "$1/var/lib/herald-status"
    printf '%s\n' "${@:2}" >>"$1/var/lib/herald-unpacked"
    rm -rf "$cache/downloads"
}

# unpack_root DIR: creates a root with the build dependencies, etcd for scripts/cluster, and the programs for entering it.
unpack_root() {
    local root=$1 base
    read -ra base <<<"?essential apt mawk mount etcd-server $(listed "$here/scripts/packages")"
    unpack_packages "$root" "$root" "${base[@]}"
    # These steps replace the package scripts.
    ln -s gcc "$root/usr/bin/cc"
    ln -s mawk "$root/usr/bin/awk"
    ln -s nc.openbsd "$root/usr/bin/nc"
    ln -s which.debianutils "$root/usr/bin/which"
    rm -f "$root"/usr/lib/python3*/sitecustomize.py # Outside the root, this link would lead to the machine's file.
    cat "$root"/usr/share/ca-certificates/*/*.crt >"$root/etc/ssl/certs/ca-certificates.crt"
    # Tests and benchmarks download further packages with the root's apt.
    echo "deb $mirror $suite main" >"$root/etc/apt/sources.list"
    ! have apt-config || proxy_settings >"$root/etc/apt/apt.conf.d/proxy"
    touch "$root/var/lib/dpkg/status"
    record_packages "$root" "${base[@]}"
}

# extend_root ROOT PYTHON PACKAGE...: adds packages to an unpacked root, which may be in use. PYTHON runs the root's Python.
extend_root() (
    root=$1 python=$2 files=$1/var/cache/herald-unpacking
    shift 2
    is_complete() { [ $# = 0 ] || ! grep -qvxFf "$root/var/lib/herald-unpacked" < <(printf '%s\n' "$@"); }
    ! is_complete "$@" || return 0
    lock_cache
    ! is_complete "$@" || return 0
    note "adding the packages of $HERALD_PACKAGES to the Debian 13 root (needed once)"
    work=$(mktemp -d)
    trap 'rm -rf "$work" "$files"' EXIT
    rm -rf "$files"
    HERALD_MIRROR=${HERALD_MIRROR:-$(cut -d ' ' -f 2 "$root/etc/apt/sources.list")}
    # The files are unpacked aside and then linked, because they may replace libraries that dpkg-deb and tar load.
    unpack_packages "$root" "$files" "$@"
    (
        trap '' HUP INT TERM # An interruption could leave the root without its C library.
        cp --recursive --no-dereference --link --remove-destination "$files"/{etc,usr,var} "$root"
    )
    # These steps replace the package scripts. Without compiled modules, Python takes several times as long to start.
    # Some packages ship files that are not valid Python.
    [ "$root" != / ] || ldconfig
    "$python" -m compileall -j 0 "$root"/usr/lib/python3* 2>&1 | log_with_progress /dev/null || true
    record_packages "$root" "$@"
)

# install_root DIR: creates a root in which apt can install more packages. It requires root.
install_root() {
    local root=$1 settings base
    have apt-get || die "this machine lacks $(missing_dependencies). Install these, or use a distribution that has apt."
    have mmdebstrap || install_packages mmdebstrap
    configure_debian_apt
    mapfile -t settings < <(proxy_settings)
    base=$(listed "$here/scripts/packages")
    # force-unsafe-io skips fsync, which a cache does not need.
    unshare --mount --propagation private mmdebstrap --mode=root --format=directory --variant=minbase \
        --include="${base// /,}" --keyring="$work/debian/keys" --dpkgopt=force-unsafe-io "${settings[@]/#/--aptopt=}" \
        "$suite" "$root" "deb $mirror $suite main" 2>&1 | log_with_progress "$work/update.log" ||
        fail_download 'mmdebstrap failed. Its output is above.'
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d" # No daemon may ever start in a root.
}

# create_root DIR: the root gets its final name only when it is complete, so an interrupted run leaves nothing usable.
create_root() {
    local root=$1 half=$1.half started=$SECONDS
    note "downloading Debian 13 and the build dependencies into $root (needed once; about a minute)"
    rm -rf --one-file-system "${root%/*}"/*.half
    case ${root##*/} in
        build-*) unpack_root "$half" ;; # HERALD_PACKAGES are added later.
        *) install_root "$half" ;;
    esac
    (cd "$half/etc" && touch resolv.conf hosts passwd group) # This machine's files are mounted over these.
    mv -T "$half" "$root"
    note "finished in $((SECONDS - started)) s; the root takes $(du -sm "$root" | cut -f1) MiB"
}

# remove_old_roots CACHE: removes the roots that are not in use and that nobody has used for a week.
remove_old_roots() {
    local old
    find "$1" -maxdepth 1 \( -name 'root-*' -o -name 'build-*' \) -mtime +7 | while IFS= read -r old; do
        grep -qsF "/${old##*/} / " /proc/[0-9]*/mountinfo || rm -rf --one-file-system "$old"
    done
}
