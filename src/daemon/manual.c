// The options as the pages have them: the rows of daemon/options.h, and what their help has no room for.
//
//   options.h ──► key, default, permitted, SIGHUP, help ──┬──► Markdown
//   more[]    ──► sentences; `this` is a literal          └──► mdoc
#include "daemon/manual.h"
#include "daemon/option.h"

#include <ctype.h>
#include <string.h>

#define MARKDOWN_WIDTH 118
#define MDOC_WIDTH     78

static const char *const more[OPTION_COUNT] = {
    [OPTION_data] =
        "By default `/var/lib/herald` for root, else `$XDG_STATE_HOME/herald`, else "
        "`~/.local/state/herald`. It is made with mode 0700 if it is not there, of a path that is "
        "given only the last part. One that others may write in is refused, as is one that another "
        "heraldd uses.",
    [OPTION_listen] =
        "`localhost` is understood, too. Several are given in a line each, or with commas between them; "
        "the first is the one that others are told. `[::]` is for IPv4 as well. Where other machines reach "
        "it, clients have to be protected: "
        "a server with `tls = off` does not start there unless `plaintext` says that it may.",
    [OPTION_http] =
        "`auto` is on loopback, whatever `listen` is. If nothing is said of `http` and that port is "
        "taken, the server says so and goes on without the API.",
    [OPTION_registration] =
        "With `admin`, who has an admin token. For the stream there is `stream_registration`.",
    [OPTION_stream_registration] =
        "With `closed`, REGISTER is refused here. A name that is registered at another server of the tree "
        "becomes an account here all the same.",
    [OPTION_anonymous] =
        "With `refuse`, `anonymous` cannot log in, and who is logged in cannot post as `anonymous`; those "
        "who "
        "are there when it changes are closed. Without an account nobody hears over HTTP then. Each server "
        "of a tree decides for its own clients.",
    [OPTION_directory] =
        "With `authenticated`, who has an account with a password; with `admin`, who has an admin "
        "token. An account may look itself up in any case.",
    [OPTION_addresses] =
        "With `public`, whoever may look up the account; with `admin`, who has an admin token, and the "
        "account itself. Others find `created_from` empty.",
    [OPTION_metrics] =
        "With `authenticated`, Prometheus can use an ordinary account (`basic_auth`). With `admin`, it needs "
        "an "
        "admin token or an admin's account. Both also remove the numbers of accounts and connections from "
        "`/v1/about`. `/health/live` and `/health/ready` always stay open for load balancers.",
    [OPTION_self_service] =
        "With `password`, users can set a new password and end their sessions, but only an admin can change "
        "their login, full name or e-mail address, remove their password, or delete their account.",
    [OPTION_password_min] =
        "It applies to everybody, including admins, wherever a password is set: over HTTP, by a password "
        "link, "
        "in an import and by REGISTER. Existing passwords keep working. Imported hashes and registrations at "
        "other servers of a tree are not checked. The web UI always asks for at least 8 characters.",
    [OPTION_address] =
        "Password reset links (`herald link`) start with this URL. Without it, they start with the address "
        "at which the link was requested. Include the path if a reverse proxy serves Herald under one, as in "
        "`https://example.org/herald`.",
    [OPTION_speakers] = "Such as `teachers`. Of those who are connected here, only its members who are not "
                        "muted post to everybody, and "
                        "nobody as `anonymous`. Rooms have speakers of their own; what other servers of the "
                        "tree pass on is heard as ever.",
    [OPTION_allow_origin] =
        "Such as `https://app.example.org`; several with commas between. Browsers let no other pages see "
        "answers, or send what needs more than a form (CORS).",
    [OPTION_advertise] =
        "With a port where that differs from `listen`, behind a proxy or in a container. Of a wildcard "
        "(`0.0.0.0`, `[::]`) others are told the first address of a network interface.",
    [OPTION_proxy_from] =
        "Several are given in a line each, or with commas between them. Versions 1 and 2 are understood, on "
        "the "
        "stream and over HTTP. Every connection from there has to begin with it, so a proxy on this machine "
        "should come from an address that nobody else here uses, such as `127.0.0.2`. Limits, the log and "
        "`created_from` then go by the client's address. Clients without TLS are served behind a proxy on "
        "this "
        "machine, which has it for them.",
    [OPTION_forwarded_from] =
        "Give several on separate lines or separated by commas. For each HTTP request from one of these "
        "addresses, "
        "the client is the rightmost `X-Forwarded-For` entry that is not in this list. Rate limits, logs, "
        "sessions and "
        "`created_from` use the client's address. List only proxies that set or append to the header.",
    [OPTION_secret] =
        "Better is `secret_file`. A server that is given none makes one at each start and prints it; "
        "one that is to `connect` needs that of its parent. A changed one is asked of new links; "
        "those that are up stay.",
    [OPTION_secret_file] = "It holds one line. Give this or `secret`, not both in one place.",
    [OPTION_connect] =
        "Several are given in a line each, or with commas between them. The first that answers is the "
        "parent; after a lost link the search begins again at the first, with pauses that grow to 10 "
        "s. Flags replace the list of the file.",
    [OPTION_tls] =
        "TLS is version 1.3 and nothing older, on the same ports: the first bytes tell. With `auto` "
        "the server makes a key and a certificate at its first start, `tls_key.pem` and "
        "`tls_certificate.pem` in the data directory, for its host's name, `localhost`, the loopback "
        "addresses, `advertise` and `listen`; it uses them again, and prints their fingerprint. With "
        "`file` it takes those of `tls_certificate` and `tls_key`. The fingerprint is that of the "
        "key, so a certificate renewed with its key keeps it. Once there is TLS, a client of another "
        "machine that comes without it is refused, unless `plaintext` is `yes`; this machine's own "
        "are served either way. Links between servers do not use TLS, but for those of a cluster's members.",
    [OPTION_tls_certificate] =
        "SIGHUP reads it again, whether its name has changed or not: who is connected stays, who "
        "comes gets the new certificate; one that cannot be used changes nothing.",
    [OPTION_tls_key] = "One of root's may be 0640.",
    [OPTION_plaintext] = "On the command line `--plaintext` alone means yes.",
    [OPTION_announce_interval] =
        "A server unheard for three of these is forgotten. All servers of a tree should have the same "
        "one, or a server with a long one is forgotten by those with a short one.",
    [OPTION_lock_allowed_server] =
        "Some servers require this member, some refuse it. `auto` finds out which do, and sends it to Herald "
        "servers.",
    [OPTION_drain_timeout] = "0 closes them at once.",
    [OPTION_heartbeat] =
        "So that proxies do not close a quiet stream, and a server that hangs is noticed. 0: never. Other "
        "clients hear nothing of it.",
    [OPTION_shards] = "At least one. The core that is left out is for links, the disk and hashing.",
    [OPTION_max_message] = "Servers of a tree should have the same.",
    [OPTION_max_connections] =
        "Those of the stream and of HTTP together. At most what the limit of open files allows, less "
        "64 and 4 for each shard that are kept for the server; the soft limit is raised to the hard "
        "one at the start.",
    [OPTION_connections_per_address] =
        "IPv6 is counted by its /64. The addresses in `forwarded_from` are exempt. With `proxy_from`, "
        "the limit applies to each client of the proxy.",
    [OPTION_first_message_timeout] = "That of the stream, a greeting of TLS included.",
    [OPTION_publish_limit] =
        "What a client says costs its length and 256 bytes, for each who hears it from this server. "
        "With `128MiB` and 1,000 listeners a client is heard with some 200 lines of 400 bytes a "
        "second; with ten, with 20,000. A second's share may be spent at once. Who has spent more is "
        "read later; nothing is lost, and nobody else waits.",
    [OPTION_registers_per_minute] =
        "On the stream and over HTTP, where it does not hold for admins. IPv6 is counted by its /64.",
    [OPTION_login_failures] =
        "Each further attempt then waits: `login_delay`, twice that, four times, up to "
        "`login_delay_max`. For an address as a whole it is so after ten times as many failures. Only "
        "who failed waits. Of attempts that come at once no more are verified together than may still "
        "fail; the others wait in line.",
    [OPTION_login_delay_max] = "Failures are forgotten after so long without a new one, a minute at least.",
    [OPTION_reel_segments] =
        "The ring takes `reel_segments` times `reel_segment_size` bytes as it is first used, and some for "
        "its index, in memory and in the file `reel` of the data directory. After a restart it is there "
        "again, unless its size has changed. A client may fall behind by about seven eighths of it before "
        "it is closed. Rooms have another such ring, in the file `rooms`.",
    [OPTION_reel_segment_size] =
        "A segment must hold the longest message, `max_message` and 2048 bytes. 0 makes it "
        "`max_message` and 64 KiB, 1 MiB at least.",
    [OPTION_account_cache] =
        "An account takes about 180 bytes. Accounts are read ahead while there is nothing to write, a "
        "million within seconds; when the memory is full, those that were not asked for lately make "
        "room. Who is not there is looked for on the disk.",
    [OPTION_hash_threads] = "Hashing a password takes 19 MiB while it lasts.",
    [OPTION_hash_queue] = "When so many wait, others are told to try again.",
    [OPTION_verified_ttl] = "0 remembers nothing.",
};

// --- text, from `this` to that --------------------------------------------------------------------------------

enum markup { MARKDOWN, MDOC };

// How many bytes the next word has. A literal is one, whatever is in it.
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

// In lines; of mdoc each sentence begins one. `used` bytes stand on the first already, `indent` goes before the others.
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

// A default that differs from machine to machine, in words.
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

// As a complaint says it, without what a table need not repeat.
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

// Lines of mdoc; `text` is ended, and emptied.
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

// "HOST:PORT" as mdoc has an argument, "auto|yes|no" as words to be typed.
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

// --- all of them, by sections -------------------------------------------------------------------------------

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
        buf_printf(out, "\n## %s: [%s]\n\n| Key | Default | Permitted | SIGHUP | |\n|---|---|---|---|---|\n",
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
