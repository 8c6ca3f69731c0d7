# shellcheck shell=bash disable=SC2154
# Functions with which scripts/env installs packages and creates Debian 13 roots. They use its variables $packages and
# $work (a temporary directory). Every download is checked against a signed package index.

suite=trixie
older_suites=(bookworm bullseye)
keyring=/usr/share/keyrings/debian-archive-keyring.gpg

# disable_services ROOT: stops package scripts from starting daemons, unless the administrator has a policy already.
disable_services() {
    local policy=$1/usr/sbin/policy-rc.d
    [ -e "$policy" ] && return 0
    printf '#!/bin/sh\nexit 101\n' >"$policy"
    chmod 755 "$policy"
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
        if [ ! -e /usr/sbin/policy-rc.d ]; then
            trap 'rm -f /usr/sbin/policy-rc.d' EXIT
            disable_services ''
        fi
        export DEBIAN_FRONTEND=noninteractive
        echo "Installing $*"
        apt-get -q update
        # By default, Postfix would listen on all interfaces after the next boot. Without a configuration it never starts.
        if [[ " $* " == *' postfix '* ]]; then
            debconf-set-selections <<<'postfix postfix/main_mailer_type select No configuration' || exit
        fi
        set -- apt-get -q -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 install -y --no-install-recommends "$@"
        # In a root, the machine's user lists are mounted over the root's own. Packages must add their users to the latter.
        [ -z "${IN_HERALD_ROOT:-}" ] || set -- unshare --mount sh -c 'umount -q /etc/passwd /etc/group; exec "$@"' sh "$@"
        "$@"
    ) &>"$log" </dev/null && return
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
        apt-get "${options[@]}" update &>"$work/update.log" || true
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

# debian_apt ARG...: runs apt-get as on an empty Debian system. It trusts only the keys in $work/debian/keys.
debian_apt() {
    APT_CONFIG=$work/debian/apt.conf apt-get -qq "$@"
}

# select_suite SUITE: points debian_apt at a Debian release and verifies the release's package index.
select_suite() {
    echo "deb $mirror $1 main" >"$work/debian/sources.list"
    debian_apt update &>>"$work/update.log"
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
    # An old keyring, such as that of Ubuntu 22.04, can verify only an older release. That release has newer keys.
    for older in "${older_suites[@]}"; do
        select_suite "$older" && unpack_download debian_apt debian-archive-keyring &&
            cp "$work/files$keyring" "$dir/keys/debian.gpg" && select_suite "$suite" && return
    done
    fail_download "cannot download and verify the package index at $mirror. Check the network and that the package" \
        'debian-archive-keyring is up to date, or set HERALD_MIRROR to another mirror.'
}

# download_packages: downloads the packages of a root into $work/debian/archives, and sets $mirror.
download_packages() {
    if have apt-get; then
        configure_debian_apt
        # shellcheck disable=SC2086  # Each package is one word.
        debian_apt install --yes --download-only '?essential' apt mawk mount $packages &>>"$work/update.log" ||
            fail_download "cannot download the packages from $mirror. Check the network and the free disk space in ${work%/*}."
        return
    fi
    PATH=$PATH:$system_path
    { have debootstrap && have ar; } || die "this machine lacks $(missing_dependencies). Install these, or install" \
        "debootstrap, binutils and Debian's archive keyring so that this script can download them."
    debootstrap --download-only --force-check-gpg --arch="$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')" \
        --variant=minbase --include="${packages// /,}" "$suite" "$work/bootstrap" \
        ${HERALD_MIRROR:+"$HERALD_MIRROR"} &>>"$work/update.log" ||
        fail_download "debootstrap failed. It needs network access and Debian's archive keyring."
    mirror=$(sed -n 's/^I: Checking component main on \(.*\)\.\.\.$/\1/p' "$work/update.log" | sed -n 1p)
    mkdir "$work/debian"
    mv "$work/bootstrap/var/cache/apt/archives" "$work/debian"
}

# unpack_root DIR: creates a root by unpacking packages. No package script runs, so any user can do this.
unpack_root() {
    local root=$1
    download_packages
    mkdir "$root"
    # shellcheck disable=SC2016  # The inner shell expands these variables.
    printf '%s\0' "$work"/debian/archives/*.deb | xargs -0 -n 1 -P "$(nproc)" bash -o pipefail -c '
        if command -v dpkg-deb >/dev/null; then
            dpkg-deb --fsys-tarfile "$1"
        elif [[ $(ar t "$1") == *data.tar.gz* ]]; then
            ar p "$1" data.tar.gz | gzip -d
        else
            ar p "$1" data.tar.xz | xz -d
        fi | tar -x -C "$0" --no-same-owner --no-same-permissions --exclude=./usr/share/{doc,info,locale,man}' "$root" ||
        die "cannot unpack the packages. Check the free disk space in ${root%/*}."
    # These steps replace the package scripts.
    ln -s gcc "$root/usr/bin/cc"
    ln -s mawk "$root/usr/bin/awk"
    ln -s nc.openbsd "$root/usr/bin/nc"
    cat "$root"/usr/share/ca-certificates/*/*.crt >"$root/etc/ssl/certs/ca-certificates.crt"
    # scripts/cluster downloads etcd with the root's apt.
    echo "deb $mirror $suite main" >"$root/etc/apt/sources.list"
    ! have apt-config || proxy_settings >"$root/etc/apt/apt.conf.d/proxy"
    touch "$root/var/lib/dpkg/status"
}

# unpack_missing_packages: adds the packages of HERALD_PACKAGES to the unpacked root that this process runs in.
# Call it in a subshell, whose exit releases the lock and removes the downloads.
unpack_missing_packages() {
    record=/var/lib/herald-unpacked work=/var/cache/herald-unpacking
    exec 8>>"$record"
    flock 8
    mapfile -t missing < <(listed "$HERALD_PACKAGES" | xargs -r -n 1 | grep -vxFf "$record")
    [ ${#missing[@]} -gt 0 ] || return 0
    note "downloading the packages of $HERALD_PACKAGES into the Debian 13 root (needed once; a few minutes)"
    trap 'rm -rf "$work"' EXIT
    rm -rf "$work"
    mkdir -p "$work"/files/{etc,usr,var}
    if [ -n "${HERALD_MIRROR:-}" ]; then
        echo "deb $HERALD_MIRROR $suite main" >"$work/sources.list"
        echo "Dir::Etc::sourcelist \"$work/sources.list\";" >"$work/apt.conf"
        export APT_CONFIG=$work/apt.conf
    fi
    {
        host_apt update --error-on=any -o Acquire::Retries=3 &&
            host_apt install --yes --download-only --no-install-recommends -o Acquire::Retries=3 "${missing[@]}"
    } &>>"$work/update.log" ||
        fail_download 'cannot download the packages. Check the network and the free disk space,' \
            'or set HERALD_MIRROR to another mirror.'
    # The files are unpacked aside and then linked, because they replace libraries that dpkg-deb and tar load.
    printf '%s\0' "$work"/cache/archives/*.deb | xargs -0 -I {} -P "$(nproc)" dpkg-deb --extract {} "$work/files" ||
        die 'cannot unpack the packages. Check the free disk space.'
    (
        trap '' HUP INT TERM # An interruption could leave the root without its C library.
        cp --recursive --no-dereference --link --remove-destination "$work"/files/{etc,usr,var} /
    )
    # These steps replace the package scripts. Without compiled modules, Python takes several times as long to start.
    ldconfig
    ln -sf which.debianutils /usr/bin/which
    python3 -m compileall -qq -j 0 /usr/lib/python3* || true # Some packages ship files that are not valid Python.
    printf '%s\n' "${missing[@]}" >&8
}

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
        "$suite" "$root" "deb $mirror $suite main" &>>"$work/update.log" || fail_download 'mmdebstrap failed. Its output is above.'
    disable_services "$root"
}

# create_root DIR: the root gets its final name only when it is complete, so an interrupted run leaves nothing usable.
create_root() {
    local root=$1 half=$1.half started=$SECONDS
    note "downloading Debian 13 and the build dependencies into $root (needed once; about a minute)"
    rm -rf --one-file-system "${root%/*}"/*.half
    case ${root##*/} in
        build-*) packages=$(listed "$here/scripts/packages") unpack_root "$half" ;; # HERALD_PACKAGES are added later.
        *) install_root "$half" ;;
    esac
    (cd "$half/etc" && touch resolv.conf hosts passwd group) # This machine's files are mounted over these.
    mv -T "$half" "$root"
    note "finished in $((SECONDS - started)) s; the root takes $(du -sm "$root" | cut -f1) MiB"
}

# remove_old_roots CACHE: removes the roots that are not in use and that nobody has entered for a week.
remove_old_roots() {
    local old
    find "$1" -maxdepth 1 \( -name 'root-*' -o -name 'build-*' \) -mtime +7 | while IFS= read -r old; do
        grep -qsF "/${old##*/} / " /proc/[0-9]*/mountinfo || rm -rf --one-file-system "$old"
    done
}
