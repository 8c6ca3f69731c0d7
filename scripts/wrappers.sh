# shellcheck shell=bash disable=SC2016
# Functions with which scripts/env runs the tools of a Debian 13 root from outside it, which needs no privilege.
#
#   PATH ──► ROOT/usr/wrappers/gcc ──► the root's ld.so --library-path ... ──► ROOT/usr/bin/gcc --sysroot=ROOT
#
# No variable such as LD_LIBRARY_PATH is set, so the machine's own programs keep their own libraries. gcc and Python find
# their files relative to argv[0], which is why the wrappers are next to usr/bin. OpenSSL needs OPENSSL_MODULES, because
# it would look for its providers in the machine's /usr/lib.

# Each of these programs gets a wrapper if the root has it. The second line is for the demonstrations and the tests.
wrapped_programs=(as ar gcc-ar ld nm objcopy objdump ranlib readelf strip esbuild ninja python3
    addr2line curl etcd ld.mold mold nc oathtool pgrep ps ssh-keygen)

# write_wrapper NAME SCRIPT: SCRIPT can use $root, $lib and `run PROGRAM ARG...`, which does not return.
write_wrapper() {
    local file=$root/usr/wrappers/$1 quote=\' escaped_quote="'\\''"
    ln -sf ../../bin/ld.so "$root/usr/wrappers/loaders/$1" # The link gives the process the program's name in ps.
    cat >"$file.new" <<END
#!/bin/sh
root='${root//$quote/"$escaped_quote"}'
lib=\$root/usr/lib/$triplet
export OPENSSL_MODULES="\$lib/ossl-modules"
run() { exec "\$root/usr/wrappers/loaders/$1" --library-path "\$lib" --argv0 "\$root/usr/wrappers/$1" "\$@"; }
$2
END
    chmod +x "$file.new"
    mv -f "$file.new" "$file"
}

# write_wrappers ROOT
write_wrappers() {
    local root=$1 triplet name program
    triplet=$(basename "$(dirname "$(readlink -f "$root/usr/bin/ld.so")")")
    mkdir -p "$root/usr/wrappers/loaders"
    for program in "${wrapped_programs[@]/#/"$root"/usr/bin/}" "$root"/usr/libexec/gcc/"$triplet"/*/{cc1,collect2,lto1,lto-wrapper}; do
        [ ! -e "$program" ] || write_wrapper "${program##*/}" "run \"\$root${program#"$root"}\" \"\$@\""
    done
    # New programs use the root's loader and libraries, unless the build names a loader itself (runtime_dir in meson.build).
    for name in cc gcc; do
        write_wrapper $name 'case "$*" in
    *--dynamic-linker=*) ;;
    *) set -- "$@" -Xlinker --dynamic-linker="$root/usr/bin/ld.so" -Xlinker --disable-new-dtags -Xlinker -rpath="$lib" ;;
esac
run "$root/usr/bin/gcc" --sysroot="$root" -B "$root/usr/wrappers/" "$@"'
    done
    # PKG_CONFIG_SYSROOT_DIR cannot contain a space, so sed adds the root, which is escaped for Meson and for sed.
    write_wrapper pkg-config 'export PKG_CONFIG_LIBDIR="$lib/pkgconfig:$root/usr/share/pkgconfig"
unset PKG_CONFIG_ALLOW_SYSTEM_CFLAGS PKG_CONFIG_ALLOW_SYSTEM_LIBS
output=$(run "$root/usr/bin/pkg-config" "$@") || exit
prefix=$(printf "%s" "$root" | sed -E "s/[ \"'\''&,\\\\]/\\\\\\\\\\\\&/g")
[ -z "$output" ] || printf "%s\n" "$output" | sed -E "s,(-I|-isystem ?)/usr/,\1$prefix/usr/,g"'
    # Started as usr/bin/meson, Meson would write that script into build.ninja, and the script names the machine's Python.
    write_wrapper meson 'exec "$root/usr/wrappers/python3" -m mesonbuild.mesonmain "$@"'
    write_wrapper openssl 'export OPENSSL_CONF="${OPENSSL_CONF:-$root/etc/ssl/openssl.cnf}"; run "$root/usr/bin/openssl" "$@"'
    write_wrapper ldd 'for program; do (run --list "$program") || exit; done'
}

# update_wrappers ROOT: writes the wrappers if the root has moved or has new packages, or if this file has changed.
update_wrappers() (
    stamp=$1/usr/wrappers/stamp
    wanted=$(echo "$1" | cat - "${BASH_SOURCE[0]}" "$1/var/lib/herald-unpacked" | sha256sum)
    [ ! -e "$stamp" ] || [ "$(<"$stamp")" != "$wanted" ] || return 0
    lock_cache
    write_wrappers "$1"
    echo "$wanted" >"$stamp"
)
