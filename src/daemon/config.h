// What heraldd was told: options from flags over herald.conf over defaults (daemon/options.h), checked.
#pragma once

#include "auth/desk.h"
#include "base/buf.h"
#include "base/log.h"
#include "daemon/options.h"
#include "http/http_settings.h"
#include "ldap/ldap_settings.h"
#include "net/smtp_settings.h"
#include "serve/conn_limits.h"
#include "stream/settings.h"
#include "upstream/options.h"

#include <stdbool.h>

#define CONFIG_PATH_MAX 4000

enum option_id {
#define OPTION_ENUM(key, ...) OPTION_##key,
    OPTIONS(OPTION_ENUM)
#undef OPTION_ENUM
        OPTION_COUNT
};

// What is wrong, one line each, "PLACE: what was given; expected ..."; PLACE is FILE:LINE or a flag.
struct complaints {
    struct buf errors, warnings;
    unsigned count; // of errors
};
void complain(struct complaints *complaints, const char *place, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void complaints_free(struct complaints *complaints);

enum config_tls { CONFIG_TLS_OFF, CONFIG_TLS_AUTO, CONFIG_TLS_FILE };
enum config_discover { DISCOVER_NO, DISCOVER_YES };
enum config_voters { VOTERS_1, VOTERS_2, VOTERS_3, VOTERS_5 };
enum config_plaintext { PLAINTEXT_NO, PLAINTEXT_YES };
enum config_confine { CONFINE_NO, CONFINE_YES };
enum config_open { OPEN_NO, OPEN_YES };

enum config_wish { CONFIG_RUN, CONFIG_CHECK, CONFIG_PRINT, CONFIG_HELP, CONFIG_VERSION };

struct config_origin {
    enum { ORIGIN_DEFAULT, ORIGIN_FILE, ORIGIN_ENVIRONMENT, ORIGIN_FLAG } kind; // the higher one wins
    unsigned line;                                                              // ORIGIN_FILE
};

// The course's flags give halves of options: kept apart, and laid over what the file says.
struct config_course {
    char listen_host[ADDRESS_HOST_MAX + 1], connect_host[ADDRESS_HOST_MAX + 1]; // empty: not given
    int listen_port, connect_port;                                              // -1: not given
};

struct config_backup {
    char directory[CONFIG_PATH_MAX + 16]; // empty if scheduled backups are off
    uint64_t every_ms;
    unsigned keep;
    enum backup_files { BACKUP_FILES_NO, BACKUP_FILES_YES, BACKUP_FILES_SHARED } files;
};

// As it was told: a 0 that means "as the machine allows" is still 0 here (config_settings decides it).
struct config {
    char data[CONFIG_PATH_MAX + 1];
    char name[65];
    char secret_file[CONFIG_PATH_MAX + 1];
    enum config_tls tls;
    char tls_certificate[CONFIG_PATH_MAX + 1], tls_key[CONFIG_PATH_MAX + 1];
    enum config_plaintext plaintext;
    enum config_confine confine;
    enum config_open open; // The options that a private server overrides keep their given values here.
    size_t account_cache;  // bytes; 0: none
    unsigned workers;
    struct visitor_limits visitors;
    struct desk_settings desk;
    struct stream_settings stream; // secret: also what secret_file holds
    struct http_settings http;
    struct ldap_settings ldap;
    struct smtp_settings smtp; // `password` is the content of smtp_password_file
    char smtp_password_file[CONFIG_PATH_MAX + 1];
    struct upstream_options provider;
    char provider_secret_file[CONFIG_PATH_MAX + 1];
    char provider_secret[UPSTREAM_SECRET_MAX + 1]; // the content of that file
    struct {
        char address[128], join[1001];
        char detected[128]; // the address of config_detect, which applies if `address` is empty
        char join_file[CONFIG_PATH_MAX + 1], etcd[CONFIG_PATH_MAX + 1];
        enum config_discover discover;
        enum config_voters voters;
        uint32_t replace_after_ms, survive_ms;
    } cluster;
    struct config_backup backup;
    enum log_level log_level;
    enum log_format log_format;
    struct {
        unsigned is_private, addresses; // the index of the given word
    } retired;

    char file[CONFIG_PATH_MAX + 1]; // -c; empty: none
    enum config_wish wish;
    struct config_origin origin[OPTION_COUNT];
    struct config_course course;
    bool secret_made; // by config_make_secret
};

// As the machine suggests: no flags, no file. The directory is empty when nothing says where home is.
void config_defaults(struct config *config);

// Sets the backup options that nobody has given. Their defaults depend on the data directory `data`.
void config_default_backups(struct config *config, const char *data);

// Flags, then the file they name. Wipes secrets out of argv. -1: `complaints` says why (all that is wrong).
int config_load(struct config *config, int argc, char **argv, struct complaints *complaints);

// Reads the files of `old` again, into `fresh`; flags stay above them. On -1 `fresh` is of no use.
int config_reload(const struct config *old, struct config *fresh, struct complaints *complaints);

// Sets the same defaults as the option `cluster`, for a node that has detected its address.
void config_detect(struct config *config, const char *address, struct complaints *complaints);
bool config_has_local_proxy(const struct config *config); // whether forwarded_from covers 127.0.0.1

// Marks the options in which `fresh` differs. One that needs a restart is put back in `fresh`.
void config_diff(const struct config *old, struct config *fresh, bool changed[OPTION_COUNT]);

// Copies the reloadable options, with their origins and the values derived from them. It writes no other field, so
// other threads may keep pointers to options that need a restart, such as `data` and `cluster.etcd`.
void config_apply(struct config *config, const struct config *fresh);

// What each part is told: every 0 decided, with a copy of the secret (wipe).
struct settings {
    unsigned workers; // threads that serve connections, at least 1
    struct visitor_limits visitors;
    struct desk_settings desk;
    struct stream_settings stream;
    struct http_settings http;
    struct ldap_settings ldap;
    bool serves_http; // else there is only the control socket
};

// Generates a server secret for a server that was given none, and also writes it to `settings`.
void config_make_secret(struct config *config, struct settings *settings);

// What this process may use.
struct machine {
    unsigned cores;
    uint64_t descriptors; // open files
};
void machine_prepare(struct machine *machine); // raises the soft limit of open files to the hard one

// -1: the machine has not enough.
int config_settings(const struct config *config, const struct machine *machine, struct settings *settings,
                    struct complaints *complaints);

void config_help(struct buf *out);
void config_print(const struct config *config, struct buf *out); // a herald.conf; secrets are left out
void config_wipe(struct config *config);
