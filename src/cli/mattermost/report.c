// Prints what an import has done, or would do. It names no member of a conversation, and quotes no message.
#include "cli/mattermost/job.h"

#include "base/size_text.h"
#include "cli/output.h"
#include "cli/table.h"
#include "lists/seen.h"
#include "render/plain.h"
#include "store/directory/guests.h"
#include "store/files/files.h"
#include "store/messages/retention.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

struct report {
    struct history_job *job;
    struct buf rows, text;
    int status; // It is not 0 once memory or the database has failed.
};

static void add_number(struct report *report, const char *before, uint64_t number) {
    report->status |= buf_append_text(&report->rows, before) || progress_number(&report->rows, number);
}

static void add_name(struct report *report, const char *before, struct str name) {
    report->status |= plain_append_after(&report->rows, before, name);
}

static void add_text(struct report *report, const char *text) {
    report->status |= buf_append_text(&report->rows, text);
}

// Adds the heading and the collected rows to the text, unless there are none.
static void print_section(struct report *report, const char *heading, const char *columns) {
    struct buf table = {0};
    if (report->rows.len > 0)
        report->status |= (heading != NULL && buf_printf(&report->text, "%s\n", heading)) ||
                          buf_append_text(&table, columns) ||
                          buf_append_str(&table, buf_str(&report->rows)) ||
                          table_write(&report->text, buf_str(&table));
    buf_free(&table);
    buf_truncate(&report->rows, 0);
}

static void print_rooms(struct report *report) {
    const struct chat_place *place;
    for (size_t i = 0; (place = catalog_place_at(&report->job->catalog, i)) != NULL; i++) {
        if (place->kind != PLACE_CHANNEL) continue;
        add_name(report, "  ", place->team->name);
        add_name(report, "/", place->name);
        add_name(report, "\t", buf_str(&place->room_name));
        add_text(report, place_is_open(place) ? "\topen" : "\tprivate");
        add_number(report, place->is_archived ? ", archived\t" : "\t", place->accounts);
        add_number(report, "\t", place->messages);
        add_text(report, "\n");
    }
    add_text(report, report->rows.len > 0 ? "\n" : "");
    print_section(report, "Rooms:", "  CHANNEL\tROOM\tACCESS\tMEMBERS\tMESSAGES\n");
}

struct outsiders {
    struct report *report;
    const struct team *team;
    struct seen members; // the UUIDs of the team's accounts
};

static struct str bytes_of(const struct uuid *uuid) {
    return (struct str){(const char *)uuid->bytes, sizeof uuid->bytes};
}

static bool add_outsider(const struct account *account, void *context) {
    struct outsiders *found = context;
    if (!account_is_everybody(account) || account->bot || seen_has(&found->members, bytes_of(&account->uuid)))
        return true;
    add_name(found->report, "  ", found->team->name);
    add_name(found->report, "\t", str_of(account->login));
    add_name(found->report, "\t", str_of(account->name));
    add_text(found->report, "\n");
    return found->report->status == 0;
}

// A public channel admitted only the members of its team, but an open room admits every enabled full user.
static void print_outsiders(struct report *report) {
    struct history_job *job = report->job;
    const struct team *team;
    for (size_t i = 0; (team = catalog_team_at(&job->catalog, i)) != NULL; i++) {
        struct outsiders found = {.report = report, .team = team};
        uint32_t number;
        if (!team->is_open) continue;
        for (size_t at = 0; at < team->members.len; at += sizeof number) {
            memcpy(&number, team->members.data + at, sizeof number);
            report->status |=
                seen_put(&found.members, bytes_of(&catalog_author_at(&job->catalog, number)->uuid), 1) < 0;
        }
        report->status |= store_accounts(job->database.store, 0, INT_MAX, add_outsider, &found, NULL) < 0;
        seen_fini(&found.members);
    }
    add_text(report, report->rows.len > 0 ? "\n" : "");
    print_section(report,
                  "Users outside the team whom --open admits to its public channels (disable those who must "
                  "not read them):",
                  "  TEAM\tLOGIN\tNAME\n");
}

static void print_unrestricted_guests(struct report *report) {
    const struct author *author;
    for (size_t i = 0; (author = catalog_author_at(&report->job->catalog, i)) != NULL; i++) {
        if (!author->was_guest || !author->has_account || author->is_guest) continue;
        add_name(report, "  ", buf_str(&author->login));
        add_text(report, "\n");
    }
    add_text(report, report->rows.len > 0 ? "\n" : "");
    print_section(
        report,
        "Guests whose accounts are full users (herald user modify LOGIN --guest yes limits them to their "
        "rooms):",
        "");
}

static void print_authors(struct report *report) {
    static const char *const kinds[] = {[AUTHOR_UNLISTED] = "\tnot in the export",
                                        [AUTHOR_ACTIVE] = "\tuser",
                                        [AUTHOR_DEACTIVATED] = "\tdeactivated user",
                                        [AUTHOR_BOT] = "\tbot",
                                        [AUTHOR_WEBHOOK] = "\twebhook"};
    const struct author *author;
    char uuid[UUID_TEXT_SIZE + 1] = "";
    bool is_preview = report->job->is_preview; // The import chooses other UUIDs.
    for (size_t i = 0; (author = catalog_author_at(&report->job->catalog, i)) != NULL; i++) {
        if (author->has_account || author->messages == 0) continue;
        uuid_format(&author->uuid, uuid);
        add_name(report, "  ", buf_str(&author->login));
        add_text(report, kinds[author->kind]);
        add_number(report, "\t", author->messages);
        if (!is_preview) add_name(report, "\t", str_of(uuid));
        add_text(report, "\n");
    }
    add_text(report, report->rows.len > 0 ? "\n" : "");
    print_section(report,
                  is_preview
                      ? "Authors without an account:"
                      : "Authors without an account (herald message purge --by UUID deletes their messages):",
                  is_preview ? "  SHOWN AS\tKIND\tMESSAGES\n" : "  SHOWN AS\tKIND\tMESSAGES\tUUID\n");
}

static void print_omissions(struct report *report) {
#define OMISSION_TEXT(name, text) "\t" text "\n",
    static const char *const texts[] = {OMISSIONS(OMISSION_TEXT)};
#undef OMISSION_TEXT
    const uint64_t *counts = report->job->catalog.omitted;
    for (size_t i = 0; i < OMISSION_COUNT; i++) {
        if (counts[i] == 0) continue;
        add_number(report, "  ", counts[i]);
        add_text(report, texts[i]);
    }
    add_text(report, report->rows.len > 0 ? "\n" : "");
    print_section(report, "Left out:", "");
}

static void print_quotas(struct report *report) {
    struct history_job *job = report->job;
    const struct author *author;
    struct file_usage usage;
    char size[SIZE_TEXT_SIZE];
    for (size_t i = 0; (author = catalog_author_at(&job->catalog, i)) != NULL; i++) {
        if (!author->has_account || store_file_usage(job->database.store, &author->uuid, &usage, NULL) != 0 ||
            (usage.bytes <= job->settings.files.user && usage.count < ACCOUNT_FILES_MAX))
            continue;
        add_name(report, "  ", buf_str(&author->login));
        add_name(report, "\t", str_of(size_text(usage.bytes, size)));
        add_number(report, " in ", usage.count);
        add_text(report, usage.count == 1 ? " file\n" : " files\n");
    }
    add_text(report, report->rows.len > 0 ? "\n" : "");
    print_section(report,
                  "Users who cannot upload until they delete files, or you raise herald.files.user:", "");
}

static bool add_full_account(const char *login, uint64_t bytes, void *context) {
    char size[SIZE_TEXT_SIZE];
    add_name(context, "  ", str_of(login));
    add_name(context, "\t", str_of(size_text(bytes, size)));
    add_text(context, "\n");
    return true;
}

static void print_message_quotas(struct report *report) {
    report->status |=
        store_near_quota(report->job->database.store, HISTORY_QUOTA, add_full_account, report, NULL) < 0;
    add_text(report, report->rows.len > 0 ? "\n" : "");
    print_section(report,
                  "Users above the quota of 1 GiB, who cannot post until you set herald.history.size:", "");
}

static void add_count(struct report *report, const char *before, uint64_t count, const char *noun) {
    add_number(report, before, count);
    report->status |= buf_printf(&report->rows, " %s%s", noun, count == 1 ? "" : "s");
}

// Deleted messages stay in Mattermost's counts, so only a large gap is a sign.
static void add_gap(struct report *report, const char *places, uint64_t counted, uint64_t found) {
    if (found * 2 >= counted) return;
    add_count(report, "  Mattermost has counted ", counted, "message");
    add_text(report, places);
    add_number(report, ", but the export has ", found);
    add_text(report, ".\n");
}

// Returns true if the export seems cut short.
static bool print_signs_of_a_cut(struct report *report) {
    const struct tally *tally = &report->job->catalog.tally;
    add_gap(report, " in channels", tally->channels.counted, tally->channels.found);
    add_gap(report, " in conversations", tally->conversations.counted, tally->conversations.found);
    if (report->job->export.is_from_server && !tally->has_conversations)
        add_text(
            report,
            "  It has no direct or group conversation, and Mattermost writes those after the channels.\n");
    if (tally->lacks_last_file)
        add_text(report, "  It lacks its last attachment, and Mattermost writes the files at the end.\n");
    bool seems_cut = report->rows.len > 0;
    add_text(report,
             seems_cut ? "  Unless mmctl export job show ID says success, create the export again.\n\n" : "");
    print_section(report, "Warning: the export seems cut short.", "");
    return seems_cut;
}

static void print_disk_space(struct report *report) {
    const struct history_job *job = report->job;
    char needed[SIZE_TEXT_SIZE];
    if (job->is_preview)
        report->status |=
            buf_printf(&report->rows, "The import needs %s free on the disk of the data directory.\n",
                       size_text(disk_need_total(&job->disk), needed));
    if (job->settings.files.size > 0 && !disk_need_allows_uploads(&job->disk))
        add_text(
            report,
            "Warning: uploads need 1 GiB plus three times the database free, and the import leaves less.\n");
}

static void print_totals(struct report *report) {
    const struct history_job *job = report->job;
    const struct chat_place *place;
    struct history_state history;
    uint64_t places[PLACE_GROUP + 1] = {0}, closed = 0;
    char size[SIZE_TEXT_SIZE], limit[SIZE_TEXT_SIZE];
    for (size_t i = 0; (place = catalog_place_at(&job->catalog, i)) != NULL; i++) {
        places[place->kind] += place->kind == PLACE_CHANNEL || place->messages > 0;
        closed += place->is_public && !place_is_open(place);
    }
    add_count(report, job->is_preview ? "Would import " : "Imported ", job->messages, "message");
    add_count(report, " in ", places[PLACE_CHANNEL], "room");
    add_count(report, ", ", places[PLACE_DIRECT], "direct conversation");
    add_count(report, " and ", places[PLACE_GROUP], "group conversation");
    add_count(report, ", with ", job->reactions, "reaction");
    add_count(report, ", ", job->pins, "pin");
    add_count(report, " and ", job->files, "file");
    report->status |= buf_printf(&report->rows, " (%s).\n", size_text(job->file_bytes, size));
    if (store_history_state(job->database.store, &history, NULL) == 0)
        report->status |=
            job->settings.size == HISTORY_UNLIMITED
                ? buf_printf(&report->rows, "The history then takes %s.\n", size_text(history.bytes, size))
                : buf_printf(&report->rows, "The history then takes %s of the %s in herald.history.size.\n",
                             size_text(history.bytes, size), size_text(job->settings.size, limit));
    add_text(report,
             "Imported messages and files age from the import, and not from their dates. A message that "
             "precedes one in Herald has the age of that message.\n");
    if (job->is_preview && job->settings.age_ms == 0)
        add_text(report, "To leave old messages out, set herald.history.age before the import.\n");
    if (job->is_preview && closed > 0) {
        add_count(report, "Warning: a private room can never become open, and that affects ", closed,
                  "public channel");
        add_text(report, ". --open TEAM lets every user join the public channels of a team.\n");
    }
    if (job->export.has_warnings)
        add_text(report, "Warning: the archive has a file warnings.txt. Read it, because the files that it "
                         "names may be empty.\n");
    print_disk_space(report);
    if (job->is_preview)
        add_text(report, "This was a preview, and nothing has changed. To import, add --yes.\n");
    print_section(report, NULL, "");
}

enum exits report_print(struct history_job *job, const struct args *args) {
    struct report report = {.job = job};
    print_rooms(&report);
    print_outsiders(&report);
    print_unrestricted_guests(&report);
    print_authors(&report);
    print_omissions(&report);
    print_quotas(&report);
    print_message_quotas(&report);
    bool seems_cut = print_signs_of_a_cut(&report);
    print_totals(&report);
    buf_free(&report.rows);
    if (!args->json) {
        if (report.status == 0) report.text.len--; // output_line appends the last newline.
        return output_line(&report.text, report.status);
    }
    (void)say_raw(STDERR_FILENO,
                  buf_str(&report.text)); // Only the text has the UUIDs of authors without an account.
    buf_free(&report.text);
    return output_facts(FACTS(FACT_BOOL("imported", !job->is_preview), FACT_NUMBER("messages", job->messages),
                              FACT_NUMBER("reactions", job->reactions), FACT_NUMBER("pins", job->pins),
                              FACT_NUMBER("files", job->files), FACT_NUMBER("file_bytes", job->file_bytes),
                              FACT_BOOL("seems_cut_short", seems_cut)));
}
