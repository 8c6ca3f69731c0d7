// Collects and writes the response of POST /v1/import. See import_state.h.
#include "http/directory/import_state.h"

#include "http/call_answer.h"
#include "http/cursor.h"
#include "http/directory/import_columns.h"
#include "store/signin/apps.h"

#include <limits.h>
#include <string.h>

#define LINES_MOST   1000u // It also limits the names of new groups.
#define MISSING_MOST 20u   // The response names this many missing users.
#define MISSING_PAGE 500   // After this many accounts, the event loop serves its other clients.

void import_respond(struct call *call, bool more) {
    const struct import *import = call->kept;
    struct buf *out = &call->worker->body;
    call_fresh(call);
    int rc = buf_append_text(out, "{");
    if (import->reader.list.format == LIST_CSV && import->reader.list.headed &&
        !import->reader.list.converted)
        rc |= buf_append_text(out, "\"separator\":") |
              value_write_text(out, (struct str){&import->reader.list.form.separator, 1}) |
              buf_append_text(out, ",");
    rc |=
        import_put_columns(out, &import->reader.list) | buf_append_text(out, ",\"first\":[") |
        buf_append_str(out, buf_str(&import->first)) |
        buf_printf(out, "],\"made\":%llu,\"present\":%llu,\"refused\":%llu,\"no_password\":%llu,\"lines\":[",
                   (unsigned long long)import->made, (unsigned long long)import->present,
                   (unsigned long long)import->refused, (unsigned long long)import->no_password) |
        buf_append_str(out, buf_str(&import->lines)) |
        buf_printf(out, "],\"disabled\":%llu,\"joined\":%llu,\"notes\":[",
                   (unsigned long long)import->disabled, (unsigned long long)import->joined) |
        buf_append_str(out, buf_str(&import->notes.json)) |
        buf_printf(out, "],\"updated\":%llu,\"without_password\":[", (unsigned long long)import->updated) |
        buf_append_str(out, buf_str(&import->without_password)) | buf_append_text(out, "],\"next\":") |
        (more ? cursor_write(out, import->reader.offset) : buf_append_text(out, "null"));
    rc |= buf_printf(out, ",\"changed\":%llu,\"left\":%llu,\"new_groups\":[",
                     (unsigned long long)import->changed, (unsigned long long)import->left) |
          buf_append_str(out, buf_str(&import->new_group_names)) | buf_append_text(out, "]");
    if (import->missing.is_due)
        rc |= buf_printf(out, ",\"missing\":%llu,\"first_missing\":[",
                         (unsigned long long)import->missing.count) |
              buf_append_str(out, buf_str(&import->missing.first)) | buf_append_text(out, "]");
    if (import->trouble.text[0]) rc |= import_put_trouble(out, &import->reader.list, &import->trouble);
    // After a failed allocation, the lists above may end within an entry.
    if ((rc | buf_append_text(out, "}")) != 0 || import->trouble.code == ERR_MEMORY)
        call->conn->doomed = true;
    call_json(call, 200);
}

void import_refuse_with_code(struct import *import, struct str why, const char *code) {
    import->checks_leaver = true;
    if (import->refused++ < LINES_MOST &&
        import_put_line(&import->lines, import->reader.line, &import->record, why, code) != 0)
        err_set(&import->trouble, ERR_MEMORY, "out of memory");
}

void import_refuse(struct import *import, struct str why) {
    import_refuse_with_code(import, why, NULL);
}

void import_show(struct import *import) {
    if (import->shown++ < IMPORT_FIRST_MOST && import_put_record(&import->first, &import->record) != 0)
        err_set(&import->trouble, ERR_MEMORY, "out of memory");
}

void import_note_with_code(struct import *import, struct str text, const char *code) {
    if (import_notes_add(&import->notes, import->reader.line, &import->record, text, code) != 0)
        err_set(&import->trouble, ERR_MEMORY, "out of memory");
}

void import_note(struct import *import, const char *text) {
    import_note_with_code(import, str_of(text), NULL);
}

void import_note_plan(struct import *import) {
    if (import_notes_add_plan(&import->notes, import->reader.line, &import->record, &import->plan,
                              import->holder.login) != 0)
        err_set(&import->trouble, ERR_MEMORY, "out of memory");
}

static void add_name(struct import *import, struct buf *names, const char *name) {
    if (buf_append_text(names, names->len > 0 ? "," : "") || value_write_text(names, str_of(name)))
        err_set(&import->trouble, ERR_MEMORY, "out of memory");
}

void import_note_new_groups(struct import *import, struct store *store) {
    const struct buf *names = &import->record.groups;
    for (size_t at = 0; at < names->len && import->new_groups.count < LINES_MOST;
         at += strlen(names->data + at) + 1) {
        struct group group;
        struct login name;
        if (group_name_parse(str_of(names->data + at), &name, NULL) != 0 ||
            seen_has(&import->new_groups, str_of(name.fold)) ||
            store_group_named(store, name.fold, &group, &import->trouble) != 0)
            continue;
        if (seen_put(&import->new_groups, str_of(name.fold), 1) < 0)
            err_set(&import->trouble, ERR_MEMORY, "out of memory");
        add_name(import, &import->new_group_names, name.name);
    }
}

struct missing_search {
    struct import *import;
    struct seen of_apps; // the UUIDs of applications' accounts
};

static struct str bytes_of(const struct uuid *uuid) {
    return (struct str){(const char *)uuid->bytes, sizeof uuid->bytes};
}

static bool add_app_account(const struct app *app, void *context) {
    struct missing_search *search = context;
    if (seen_put(&search->of_apps, bytes_of(&app->settings.account), 1) >= 0) return true;
    err_set(&search->import->trouble, ERR_MEMORY, "out of memory");
    return false;
}

// These are the users whom `herald user import --disable-missing` would disable.
static bool add_missing(const struct account *account, void *context) {
    struct missing_search *search = context;
    struct import *import = search->import;
    struct login login;
    import->missing.after = account->created;
    if (account_is_shut(account) || account->admin || account->bot ||
        (account->guest && !import->reader.scan.has_guests) ||
        seen_has(&search->of_apps, bytes_of(&account->uuid)) ||
        (login_parse(str_of(account->login), &login, NULL) == 0 &&
         seen_has(&import->reader.scan.logins, str_of(login.fold))))
        return true;
    if (import->missing.count++ < MISSING_MOST) add_name(import, &import->missing.first, account->login);
    return true;
}

bool import_note_missing(struct import *import, struct store *store) {
    struct missing_search search = {.import = import};
    int count = store_apps(store, 0, INT_MAX, add_app_account, &search, &import->trouble);
    if (count >= 0)
        count = store_accounts(store, import->missing.after, MISSING_PAGE, add_missing, &search,
                               &import->trouble);
    seen_fini(&search.of_apps);
    return count == MISSING_PAGE && import->trouble.text[0] == '\0';
}

void import_note_rare_moves(struct import *import) {
    struct list_record user = {0};
    struct buf text = {0};
    const struct move *list;
    size_t count;
    int status = moves_list(&import->moves, &list, &count);
    for (size_t i = 0; !status && i < count; i++) {
        if (!list[i].rare) continue;
        buf_truncate(&user.login, 0);
        buf_truncate(&text, 0);
        status = buf_append_text(&user.login, list[i].login) || moves_describe(&list[i], &text) ||
                 import_notes_add(&import->notes, list[i].line, &user, buf_str(&text), "rare_move");
    }
    if (status) err_set(&import->trouble, ERR_MEMORY, "out of memory");
    list_record_fini(&user);
    buf_free(&text);
}
