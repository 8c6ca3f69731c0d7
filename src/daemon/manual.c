// Generates the option reference from the table in daemon/options.h and the longer descriptions below.
//
//   options.h ──► key, default, permitted, SIGHUP, help ──┬──► Markdown
//   more[]    ──► descriptions, with `literals`           └──► mdoc
#include "daemon/manual.h"
#include "daemon/option.h"

#include <ctype.h>
#include <string.h>

#define MARKDOWN_WIDTH 118
#define MDOC_WIDTH     78

static const char *const more[OPTION_COUNT] = {
    [OPTION_data] =
        "The default is `/var/lib/herald` for root, otherwise `$XDG_STATE_HOME/herald` or "
        "`~/.local/state/herald`. The server creates a missing directory with mode 0700. If you give a path, "
        "its parent must exist. The server refuses a directory that other users can write to or that "
        "another heraldd is using.",
    [OPTION_listen] =
        "`localhost` is also accepted, and `[::]` includes IPv4. Give several addresses on separate lines or "
        "separated by commas. The first address is the one advertised. With `tls = off`, the server refuses "
        "to start on a non-loopback address unless `plaintext = yes`.",
    [OPTION_ldap] =
        "The port serves TLS 1.2 and 1.3 with the server's certificate. Clients on this machine may also "
        "connect "
        "without TLS. Only applications created with `herald app add --directory` can search the directory.",
    [OPTION_smtp] = "`smtps://` uses TLS from the start, on port 465. `smtp://` uses STARTTLS, on port 25 "
                    "unless you give "
                    "another, such as 587. TLS with a valid certificate is required unless the host is on "
                    "loopback. Write `%40` "
                    "for an `@` in the user name. Without this option the server sends no e-mail.",
    [OPTION_smtp_ca] = "It replaces the system's CAs, and makes verified TLS mandatory on loopback too.",
    [OPTION_provider] =
        "It must equal the `issuer` of the provider's discovery document, including any final "
        "slash. It needs `provider_client_id`, `provider_secret_file`, `provider_require` and "
        "`address`. Register `ADDRESS/signin` as the redirect URI. Use the same values on all nodes.",
    [OPTION_provider_require] =
        "The claim must equal the value, or be an array that contains it. Use `everybody` "
        "only with a provider that has nobody but your own users.",
    [OPTION_ldap_base] =
        "It must start with `dc=`, `o=` or `ou=`. Use the same value on all nodes of a cluster.",
    [OPTION_http] =
        "`auto` always uses loopback, regardless of `listen`. If `http` is not set and that port is in use, "
        "the server logs a warning and runs without the HTTP API.",
    [OPTION_open] =
        "Without it the server is private: visitors see only the sign-in page, and only admins add or "
        "invite users. No setting, backup or other option opens a server. The options from "
        "`registration` to `password_min` can only tighten. Use the same value on all nodes of a cluster.",
    [OPTION_registration] = "With `admin`, creating an account requires an admin token or an admin account. "
                            "`stream_registration` controls registration over the TCP protocol.",
    [OPTION_stream_registration] =
        "With `closed`, this server rejects REGISTER. An account registered on another federated server is "
        "still created here.",
    [OPTION_anonymous] =
        "With `accept`, clients without an account can subscribe, and can post over the TCP protocol but not "
        "over HTTP. With `refuse`, subscribing over HTTP requires an account, nobody can log in or post as "
        "`anonymous`, and existing anonymous connections are closed. The option applies only to this "
        "server's clients, not to those of federated servers.",
    [OPTION_directory] =
        "This includes the change feed. On a private server, `public` means `authenticated`, which requires "
        "an account. `admin` requires an admin token or an admin account. Users can always look up their own "
        "account.",
    [OPTION_metrics] =
        "With `admin`, and on a private server, Prometheus needs an admin token with the scope `metrics`. "
        "With `authenticated`, any account will do. Both also remove the numbers of accounts and connections "
        "from `/v1/about`. `/health/live` and `/health/ready` always stay open for load balancers.",
    [OPTION_self_service] =
        "With `password`, users can set a new password and end their sessions, but only an admin can change "
        "their username, full name, avatar, status text or e-mail address, remove their password, or delete "
        "their account. With `all`, a private server adds only the avatar and the status text.",
    [OPTION_password_min] =
        "It applies to everybody, including admins, wherever a password is set. Every server demands at "
        "least "
        "8 characters, except that REGISTER on an open server takes shorter passwords. Existing passwords "
        "keep working. Imported hashes and registrations at federated servers are not checked.",
    [OPTION_address] =
        "This URL is the OpenID Connect issuer, names the site for passkeys, and starts the links in "
        "e-mails and from `herald user link`. Set the same URL on all nodes. Without it, that command uses "
        "the address at which the link was requested. Include the path if a reverse proxy serves Herald "
        "under one, as in `https://example.org/herald`.",
    [OPTION_speakers] =
        "Give a group name, such as `teachers`. Among this server's clients, only unmuted members of the "
        "group can post to the public stream, and nobody can post as `anonymous`. Rooms have their own "
        "posting restrictions. Messages from federated servers are still delivered.",
    [OPTION_push_origins] =
        "Give origins such as `https://push.example.org`, separated by commas. In a host, `*` matches one or "
        "more "
        "lowercase letters, digits and hyphens. Users can make the server send requests to any path of these "
        "origins, so list only push services. Give every node of a cluster the same list.",
    [OPTION_allow_origin] =
        "Give origins such as `https://app.example.org`, separated by commas. Browsers prevent pages of "
        "other origins from reading responses and from sending requests that need a preflight.",
    [OPTION_advertise] =
        "Include a port if it differs from that of `listen`, as it may behind a proxy or in a container. If "
        "`listen` is a wildcard (`0.0.0.0`, `[::]`), the default is the first address of a network "
        "interface.",
    [OPTION_proxy_from] =
        "Give several on separate lines or separated by commas. Versions 1 and 2 of the PROXY protocol are "
        "supported, on the TCP, HTTP and LDAP ports. Every connection from these addresses must start with "
        "the header, so a local proxy should connect from a dedicated address such as `127.0.0.2`. Limits, "
        "logs and `created_from` use the client's address. A proxy on this machine is assumed to terminate "
        "TLS, so its clients may use plaintext. This does not apply to federation links.",
    [OPTION_forwarded_from] =
        "Give several on separate lines or separated by commas. For each HTTP request from one of these "
        "addresses, the client is the rightmost `X-Forwarded-For` entry that is not in this list. Rate "
        "limits, logs, sessions and `created_from` use the client's address. List only proxies that set or "
        "append to the header.",
    [OPTION_secret] =
        "Prefer `secret_file`. Without a secret, a private server accepts no link, and an open server "
        "prints a new one at each start. "
        "A server that uses `connect` needs its parent's secret. After a change, new links must use the new "
        "secret, and existing links stay up.",
    [OPTION_secret_file] =
        "The file contains one line. A UTF-8 byte order mark and a CRLF line ending are ignored, also in "
        "`smtp_password_file` and `join_file`. Do not set both `secret` and `secret_file` in the same source "
        "(flags, "
        "environment or file).",
    [OPTION_join_file] =
        "Keep this option on every node, also after you have deleted the file. A node ignores a missing or "
        "empty file. Any other server then refuses to start, so a node that has lost its data cannot create "
        "a second cluster. Only a database that `herald restore` has just produced creates a cluster despite "
        "the option.",
    [OPTION_connect] =
        "Give several on separate lines or separated by commas. The first server that responds becomes the "
        "parent. After losing the link, the server retries from the top of the list, with a backoff of up to "
        "10 s. Flags replace the list in the file. A link beyond loopback is encrypted, and needs a server "
        "secret of at least 16 characters, unless its address starts with `plaintext://`. A reload that "
        "removes such an address closes its link.",
    [OPTION_tls] =
        "Only TLS 1.3 is supported, except on the `ldap` port. TLS and plaintext share the same ports, and "
        "the server detects TLS from "
        "the first bytes. With `auto`, the server creates `tls_key.pem` and `tls_certificate.pem` in the "
        "data directory at its first start, reuses them later, and prints the fingerprint. The certificate "
        "covers the host name, `localhost`, the loopback addresses, `advertise` and `listen`. With `file`, "
        "the server uses `tls_certificate` and `tls_key`. The fingerprint identifies the key, so renewing a "
        "certificate with the same key does not change it. When TLS is on, remote plaintext clients are "
        "rejected unless `plaintext = yes`. Local clients may always use plaintext. This option does not "
        "affect the encryption of links between servers.",
    [OPTION_tls_certificate] = "The server loads a renewed certificate and key within seconds, without a "
                               "signal. Existing connections stay "
                               "open. The server keeps the old certificate until the files are a valid pair.",
    [OPTION_tls_key] = "A file owned by root may have mode 0640.",
    [OPTION_backup_dir] =
        "The default is the folder `backups` of the data directory, which the server creates. If another "
        "directory is missing or not writable, the server reports the problem `backup`, and `--check` warns. "
        "An empty environment variable counts as unset, so use the file or `--backup-dir ''` to turn backups "
        "off.",
    [OPTION_backup_keep] = "Rotation neither counts nor deletes backups of other nodes and epochs. The "
                           "newest backup that has all "
                           "uploaded files is always kept.",
    [OPTION_backup_files] =
        "The default is `shared`, or `yes` if you set `backup_dir`. With `yes`, each backup contains all "
        "files. With `shared`, the backups share a folder in `backup_dir`, so copy that directory as a "
        "whole. With `no`, copy the folder `files` of the data directory yourself.",
    [OPTION_plaintext] = "This server's own link to its parent stays encrypted; see `connect`. On the "
                         "command line, `--plaintext` without a value means yes.",
    [OPTION_confine] = "The log line `confined` lists what is in force. Turn it off to attach a debugger "
                       "without root, or if `etcd` names a wrapper that needs privileges, such as a snap.",
    [OPTION_announce_interval] =
        "A server that sends no announcement for three intervals is considered gone. Use the same interval "
        "on all federated servers, or servers with a short interval will drop those with a long one.",
    [OPTION_lock_allowed_server] =
        "Some third-party servers require this field and others reject it. `auto` detects what each peer "
        "expects, and always sends the field to Herald servers.",
    [OPTION_drain_timeout] = "0 closes connections immediately.",
    [OPTION_heartbeat] =
        "Heartbeats keep proxies from closing idle connections and let clients detect a hung server. 0 "
        "disables them. Third-party clients of the TCP protocol do not receive them.",
    [OPTION_shards] =
        "There is always at least one worker. The remaining core is left for server links, disk writes and "
        "password hashing.",
    [OPTION_max_message] = "Use the same value on all federated servers.",
    [OPTION_max_connections] =
        "The limit covers TCP protocol, HTTP and LDAP connections together. It cannot exceed the open file "
        "limit "
        "minus the descriptors reserved for the server: 64, plus 4 per worker thread. At startup the server "
        "raises its soft limit to the hard limit.",
    [OPTION_connections_per_address] =
        "IPv6 addresses are counted per /64. The addresses in `forwarded_from` are exempt. With "
        "`proxy_from`, the limit applies to each client of the proxy.",
    [OPTION_first_message_timeout] =
        "This applies to the TCP protocol and includes the TLS handshake. An LDAP connection may stay idle, "
        "but must "
        "complete each TLS handshake or request within this time once it has begun.",
    [OPTION_publish_limit] =
        "Each message costs its length plus 256 bytes, multiplied by the number of subscribers on this "
        "server. With `128MiB`, a client can publish about 200 messages of 400 bytes per second to 1,000 "
        "subscribers, or 20,000 to ten. A burst may use one second's allowance. The server delays reading "
        "from a client that exceeds the limit. No messages are lost, and other clients are not delayed.",
    [OPTION_registers_per_minute] =
        "The limit applies to the TCP protocol and to HTTP. Admins are exempt over HTTP. IPv6 addresses are "
        "counted per /64. A user's requests for a verification e-mail count too. Separately, one address may "
        "request this many password resets in ten minutes.",
    [OPTION_login_failures] =
        "After this many failures, each attempt is delayed, starting at `login_delay` and doubling up to "
        "`login_delay_max`. After ten times as many failures from one IP address, all attempts from that "
        "address are delayed. Other clients are not affected. Concurrent attempts are limited to the number "
        "of failures still allowed, and the rest are queued.",
    [OPTION_login_delay_max] =
        "A user's failure count resets after this long without a failure, or after one minute if that is "
        "longer. "
        "In the same time, the count of an IP address falls by twice `login_failures`.",
    [OPTION_reel_segments] =
        "The ring buffer holds the latest public messages, so its size determines their retention. As it "
        "fills, it grows to `reel_segments` times `reel_segment_size` bytes plus an index, in memory and in "
        "the file `reel` in the data directory. Its contents survive a restart and a change of size. A "
        "client that falls behind by about seven eighths of the buffer is disconnected as a slow consumer. "
        "Live-only rooms use a second ring buffer of the same size, which is only in memory.",
    [OPTION_reel_segment_size] =
        "A segment must be at least `max_message` plus 2048 bytes. 0 selects `max_message` plus 64 KiB, with "
        "a minimum of 1 MiB.",
    [OPTION_account_cache] =
        "Each account takes about 180 bytes, or 220 with a first and last name. "
        "The server preloads accounts while it has no writes to do, "
        "which takes seconds for a million accounts. When the cache is full, accounts that were not used "
        "recently are evicted. A cache miss reads from disk.",
    [OPTION_hash_threads] = "Each running hash uses 19 MiB of memory.",
    [OPTION_hash_queue] =
        "When the queue is full, further requests are rejected and the client is told to retry.",
    [OPTION_verified_ttl] = "0 disables the cache.",
};

// --- word wrapping and markup
// -------------------------------------------------------------------------------

enum markup { MARKDOWN, MDOC };

// Returns the length of the next word. A literal in backticks counts as one word, even if it contains spaces.
static size_t word_at(const char *text) {
    bool literal = false;
    size_t len = 0;
    for (; text[len] && (literal || text[len] != ' '); len++) literal ^= text[len] == '`';
    return len;
}

static void put_word(struct buf *out, enum markup markup, const char *word, size_t len) {
    bool literal = false;
    for (size_t i = 0; i < len; i++) {
        if (word[i] != '`' || markup == MARKDOWN)
            buf_append(out, word + i, 1);
        else
            buf_append_text(out, (literal = !literal) ? "\\fB" : "\\fR");
    }
}

// Appends word-wrapped text. In mdoc, each sentence starts a new line. `used` is the number of bytes already
// on the first line, and `indent` prefixes the other lines.
static void put_text(struct buf *out, enum markup markup, const char *text, size_t used, const char *indent) {
    size_t width = markup == MDOC ? MDOC_WIDTH : MARKDOWN_WIDTH, len;
    struct buf word = {0};
    for (const char *at = text; *at; at += len + (at[len] == ' ')) {
        bool sentence = markup == MDOC && at > text && at[-2] == '.';
        len = word_at(at);
        buf_truncate(&word, 0);
        put_word(&word, markup, at, len);
        if (at > text && (sentence || used + 1 + word.len > width)) {
            buf_printf(out, "\n%s", indent);
            used = strlen(indent);
        } else if (at > text) {
            buf_append_text(out, " ");
            used++;
        }
        buf_append_str(out, buf_str(&word));
        used += word.len;
    }
    buf_append_text(out, "\n");
    buf_free(&word);
}

// --- one option ---------------------------------------------------------------------------------------------

// Returns a description of a machine-dependent default, or NULL if the default is fixed.
static const char *computed(enum option_id id) {
    if (option_of(id)->value) return NULL;
    return id == OPTION_name ? "the host's name" : "see below";
}

static void put_default(struct buf *out, const struct config *defaults, enum option_id id,
                        const char *quote) {
    size_t before = out->len + strlen(quote);
    if (computed(id)) {
        buf_append_text(out, computed(id));
        return;
    }
    buf_append_text(out, quote);
    option_print(defaults, id, out);
    if (out->len > before) {
        buf_append_text(out, quote);
        return;
    }
    buf_truncate(out, before - strlen(quote));
    buf_append_text(out, "none");
}

// Appends an option's permitted values in the wording of its error messages, but without the examples and the
// phrase "a whole number".
static void put_permitted(struct buf *out, enum option_id id) {
    static const char number[] = "a whole number, ", examples[] = ", such as ";
    struct buf text = {0};
    option_permitted(id, &text);
    buf_append(&text, "", 1);
    const char *from =
        strncmp(text.data, number, strlen(number)) == 0 ? text.data + strlen(number) : text.data;
    const char *to = strstr(from, examples),
               *rest = option_of(id)->also ? to ? strstr(to, ", or ") : NULL : NULL;
    if (to)
        buf_printf(out, "%.*s%s", (int)(to - from), from, rest ? rest : "");
    else
        buf_append_text(out, from);
    buf_free(&text);
}

static void put_row(struct buf *out, const struct config *defaults, enum option_id id) {
    const struct option *option = option_of(id);
    buf_printf(out, "| `%s` | ", option->key);
    put_default(out, defaults, id, "`");
    buf_append_text(out, " | ");
    put_permitted(out, id);
    buf_printf(out, " | %s | %s |\n", option->reloads ? "yes" : "restart", option->help);
}

// Appends `text` as wrapped mdoc lines, then empties it.
static void put_lines(struct buf *out, struct buf *text) {
    if (buf_append(text, "", 1) == 0) put_text(out, MDOC, text->data, 0, "");
    buf_truncate(text, 0);
}

static void put_key(struct buf *out, const struct config *defaults, enum option_id id) {
    const struct option *option = option_of(id);
    struct buf text = {0};
    buf_printf(out, ".It Ic %s\n", option->key);
    buf_append_text(&text, "(");
    put_default(&text, defaults, id, "");
    buf_append_text(&text, "; ");
    put_permitted(&text, id);
    buf_printf(&text, "; %s)", option->reloads ? "reload" : "restart");
    put_lines(out, &text);
    buf_printf(&text, "%c%s.", toupper((unsigned char)option->help[0]), option->help + 1);
    put_lines(out, &text);
    if (more[id]) put_text(out, MDOC, more[id], 0, "");
    buf_free(&text);
}

// Appends the man page (mdoc) entry of a command-line flag. A placeholder such as HOST:PORT is marked as an
// argument, and choices as literals.
static void put_flag(struct buf *out, const struct config *defaults, enum option_id id) {
    char flag[OPTION_KEY_SIZE];
    struct buf text = {0};
    option_flag(id, flag);
    buf_printf(out, ".It Fl %s %s ", flag + 1, option_of(id)->type == TYPE_CHOICE ? "Cm" : "Ar");
    for (const char *at = option_word(id); *at; at++) buf_printf(out, "%c", tolower((unsigned char)*at));
    buf_append_text(out, "\n");
    if (computed(id))
        buf_printf(&text, "%s (%s)", option_of(id)->help, computed(id));
    else
        option_tell(defaults, id, &text);
    put_lines(out, &text);
    buf_free(&text);
}

// --- all options, by section -------------------------------------------------------------------------------

static void put_section(struct buf *out, enum option_section section,
                        void (*put)(struct buf *out, const struct config *defaults, enum option_id id)) {
    struct config defaults;
    config_defaults(&defaults);
    for (unsigned i = 0; i < OPTION_COUNT; i++)
        if (option_of((enum option_id)i)->section == section) put(out, &defaults, (enum option_id)i);
    config_wipe(&defaults);
}

static void put_more(struct buf *out, const struct config *defaults, enum option_id id) {
    (void)defaults;
    if (!more[id]) return;
    buf_printf(out, "- `%s`: ", option_of(id)->key);
    put_text(out, MARKDOWN, more[id], strlen(option_of(id)->key) + 6, "  ");
}

void manual_tables(struct buf *out) {
    for (enum option_section i = 0; i < SECTION_COUNT; i++) {
        buf_printf(
            out,
            "\n## %s: [%s]\n\n| Key | Default | Permitted | SIGHUP | Description |\n|---|---|---|---|---|\n",
            section_title(i), section_name(i));
        put_section(out, i, put_row);
        size_t before = out->len;
        buf_append_text(out, "\n");
        put_section(out, i, put_more);
        if (out->len == before + 1) buf_truncate(out, before);
    }
    buf_append_text(out, "\n");
}

void manual_keys(struct buf *out) {
    for (enum option_section i = 0; i < SECTION_COUNT; i++) {
        buf_append_text(out, ".Sh ");
        for (const char *at = section_title(i); *at; at++) buf_printf(out, "%c", toupper((unsigned char)*at));
        buf_printf(out, "\n.Li [%s]\n.Bl -tag -width Ds\n", section_name(i));
        put_section(out, i, put_key);
        buf_append_text(out, ".El\n");
    }
}

void manual_flags(struct buf *out) {
    for (enum option_section i = 0; i < SECTION_COUNT; i++) {
        buf_printf(out, ".Ss %s\n.Bl -tag -width Ds -compact\n", section_title(i));
        put_section(out, i, put_flag);
        buf_append_text(out, ".El\n");
    }
}
