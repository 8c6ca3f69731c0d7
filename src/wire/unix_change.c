// Checks and encodes the values of Unix accounts and groups. See unix_change.h.
#include "wire/unix_change.h"

#include "wire/change.h"

#include <stdio.h>
#include <string.h>

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789._-"

// Distributions, cloud images and common packages create users or groups with these names, or grant them rights.
static const char system_names[] =
    " adm admin administrator almalinux apache audio avahi azureuser backup bin bind bluetooth caddy cdrom"
    " centos chrony cloud-user colord core cron crontab daemon dbus debian dialout dip disk dnsmasq docker"
    " dovecot ec2-user etcd fax fedora floppy ftp games gdm git gnats halt haproxy herald http incus"
    " incus-admin input irc kmem kvm libvirt libvirt-qemu lightdm list lock lp lpadmin lxd mail man mem"
    " messagebus mongodb mysql named netdev news nfsnobody nginx nobody nogroup nscd nslcd ntp opc"
    " openldap operator pi plugdev polkitd postdrop postfix postgres proxy pulse redis render rocky root"
    " rpc rtkit sambashare sasl scanner sddm sgx shadow shutdown src ssh sshd ssl-cert sssd staff sudo"
    " sync sys syslog tape tcpdump tss tty ubuntu users utmp uucp uuidd vagrant video voice wheel"
    " wireshark www-data ";

static bool consists_of(struct str text, const char *characters) {
    for (size_t i = 0; i < text.len; i++)
        if (text.ptr[i] == '\0' || strchr(characters, text.ptr[i]) == NULL) return false;
    return true;
}

const char *unix_name_problem(struct str name, bool is_group) {
    char word[UNIX_NAME_MAX + 3];
    if (name.len == 0 || name.len > UNIX_NAME_MAX || name.ptr[0] < 'a' || !consists_of(name, NAME_CHARACTERS))
        return "a Unix name must start with a letter, and have at most 32 lowercase ASCII letters, digits, "
               "dots, hyphens and underscores";
    (void)snprintf(word, sizeof word, " %.*s ", (int)name.len, name.ptr);
    if (strstr(system_names, word) != NULL || str_starts_with(name, "systemd-"))
        return "many hosts have a system user or group with this name";
    // The user's private group would get the rights that a host gives to a group of that name.
    return !is_group && str_starts_with(name, UNIX_GROUP_PREFIX)
               ? "Unix names that start with " UNIX_GROUP_PREFIX " are reserved for groups"
               : NULL;
}

// A directory has only one valid spelling, so that comparing paths finds a reserved home.
const char *unix_path_problem(struct str path) {
    char text[UNIX_PATH_MAX + 2];
    if (!str_starts_with(path, "/") || path.len > UNIX_PATH_MAX ||
        !consists_of(path, NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ/+@"))
        return "a path must start with /, and have at most 255 ASCII letters, digits and characters from "
               "/._-+@";
    (void)snprintf(text, sizeof text, "%.*s/", (int)path.len, path.ptr);
    return strstr(text, "//") != NULL || strstr(text, "/./") != NULL || strstr(text, "/../") != NULL
               ? "a path must not end with /, or have an empty part or a part that is . or .."
               : NULL;
}

const char *unix_number_problem(struct str text, uint32_t *number) {
    uint64_t value;
    if (!text_parse_u64(text, &value) || value < 1000 || value > INT32_MAX || value == 65534 ||
        value == 65535)
        return "the ID must be a number from 1000 to 2147483647, other than 65534 and 65535";
    *number = (uint32_t)value;
    return NULL;
}

// The rules above are no part of the encoding, so that they can change without a new batch level.
static void code_fields(struct coder *coder, struct unix_fields *fields) {
    fields->is_group = code_flag(coder, fields->is_group);
    fields->chosen = (unsigned)code_natural(coder, fields->chosen, 1);
    coder_require(coder, fields->chosen <= UNIX_FIELDS_ALL);
    fields->number = (uint32_t)code_natural(coder, fields->number, 4);
    CODE_TEXT(coder, fields->name, 1);
    CODE_TEXT(coder, fields->home, 0);
    CODE_TEXT(coder, fields->shell, 0);
}

int unix_fields_encode(const struct unix_fields *fields, struct buf *out) {
    struct coder coder = {.out = out};
    struct unix_fields copy = *fields;
    code_fields(&coder, &copy);
    return coder.status;
}

bool unix_fields_decode(struct str value, struct unix_fields *fields) {
    struct coder coder = {.left = value};
    memset(fields, 0, sizeof *fields);
    code_fields(&coder, fields);
    return coder.status == 0 && coder.left.len == 0;
}

void unix_change_code(struct coder *coder, struct change *change) {
    struct unix_fields fields;
    code_uuid(coder, &change->member);
    if (change->kind == CHANGE_UNIX_DELETE) return;
    code_value(coder, &change->value, CHANGE_VALUE_MAX);
    coder_require(coder, coder->status != 0 || unix_fields_decode(change->value, &fields));
}
