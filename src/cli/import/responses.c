// Handles the server's response for one record of an import file: finishes the record, retries the request,
// or sends the record's next request.
#include "cli/import/work.h"

#include "base/clock.h"
#include "render/plain.h"
#include "wire/known_settings.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PAUSE_MS       300u  // shortest pause before a retry
#define PAUSE_MOST     5000u // longest pause before a retry, unless the server asks for more
#define CONFLICTS_MOST 2u    // number of 409 responses after which a record is still retried

static bool is_guarding(const struct slot *slot) {
    return slot->guard == GUARD_JOINS || slot->guard == GUARD_VERIFIES;
}

static void ask_again(struct import *import, struct slot *slot, uint64_t pause_ms) {
    if (slot->joins)
        groups_ask(import, slot, (unsigned)pause_ms);
    else if (slot->reassignment.step)
        reassign_ask(import, slot, (unsigned)pause_ms);
    else if (is_guarding(slot))
        guard_ask(import, slot, (unsigned)pause_ms);
    else if (slot->previews)
        work_preview(import, slot, (unsigned)pause_ms);
    else if (slot->looks)
        work_look(import, slot, (unsigned)pause_ms);
    else if (slot->changes)
        work_change(import, slot, (unsigned)pause_ms);
    else
        work_create(import, slot, (unsigned)pause_ms);
}

// Waits until the server's rate limit expires. This wait does not count toward the import's timeout.
static void wait_limit(struct import *import, struct slot *slot) {
    unsigned seconds = slot->ask.retry_after_s ? slot->ask.retry_after_s : 1;
    (void)snprintf(import->pause, sizeof import->pause, "waiting %u s, as the server requested", seconds);
    import->note = import->pause;
    if (!import->api.is_token && !import->limited) {
        progress_hide(&import->progress);
        say("the server rate-limits account creation from this address; use an admin token to avoid the "
            "limit");
    }
    import->limited = true;
    work_moved(import, clock_monotonic_ms() + seconds * UINT64_C(1000));
    ask_again(import, slot, seconds * UINT64_C(1000));
}

static void give_up(struct import *import, struct slot *slot) {
    work_rest(import, slot);
    if (slot->doubt && slot->ask.end == ASK_UNREACHED) slot->ask.end = ASK_UNKNOWN;
    progress_hide(&import->progress);
    work_stop(import, refusal_say(&import->api, &slot->ask));
}

// Retries a request that no server accepted or responded to. The pause grows with the time since the last
// finished record. Otherwise hundreds of pending requests would flood a server that is already overloaded.
static void try_again(struct import *import, struct slot *slot) {
    uint64_t now = clock_monotonic_ms(), idle = now > import->moved_ms ? now - import->moved_ms : 0;
    uint64_t pause = idle < PAUSE_MS ? PAUSE_MS : idle < PAUSE_MOST ? idle : PAUSE_MOST;
    if (idle >= work_timeout(import)) {
        give_up(import, slot);
        return;
    }
    if (pause < slot->ask.retry_after_s * UINT64_C(1000)) pause = slot->ask.retry_after_s * UINT64_C(1000);
    if (pause > work_timeout(import) - idle)
        pause = work_timeout(import) - idle; // try one last time before the timeout
    bool answered = slot->ask.end == ASK_ANSWERED;
    import->note = answered ? "the server is busy; retrying" : "no server is responding; retrying";
    ask_again(import, slot, pause);
}

static struct str uuid_in(struct import *import, const struct slot *slot) {
    struct err err;
    return value_member_text(value_read(import->api.parser, buf_str(&slot->ask.answer), &err), "uuid");
}

// Handles a stored response that the server repeated for an idempotency key. It means that this import
// (before a resume or a retry) or an earlier import already created the user, who may have been deleted or
// renamed since.
static void take_replay(struct import *import, struct slot *slot) {
    str_copy(uuid_in(import, slot), slot->made, sizeof slot->made);
    slot->ours = import->resumed || slot->doubt || slot->ask.doubt;
    work_look(import, slot, 0);
}

// For --dry-run, prepares the line that describes what would happen to this user. The lines are printed in
// file order.
static void tell(struct import *import, struct slot *slot, const char *what, struct str more) {
    struct buf *line = &slot->told;
    buf_truncate(line, 0);
    if (!import->api.args->dry_run || import->api.args->json) return;
    if (buf_append_text(line, what) || plain_append(line, buf_str(&slot->record.login)) ||
        plain_append_after(line, "  ", buf_str(&slot->record.name)) ||
        (slot->record.disabled && buf_append_text(line, "  (disabled)")) ||
        (more.len > 0 && plain_append_after(line, "  ", more)))
        buf_truncate(line, 0);
}

// Handles the response for a setting. An existing setting is left unchanged, like an existing user.
static void take_setting(struct import *import, struct slot *slot) {
    struct str value = buf_str(&slot->record.body), stored = value;
    const struct known_setting *known = known_setting_find(buf_str(&slot->record.login));
    char spelling[KNOWN_SPELLING_SIZE];
    // The server may have stored the same value in another spelling.
    if (known) (void)known_setting_accept(known, value, spelling, &stored);
    if (slot->ask.status == 404 && import->api.args->dry_run) {
        tell(import, slot, "set     ", (struct str){0});
        work_finish(import, slot, CREATED);
    } else if (slot->ask.status == 404) { // deleted since the earlier request
        work_make_key(import, slot, true);
        work_create(import, slot, 0);
    } else if (str_equal(buf_str(&slot->ask.answer), value) ||
               str_equal(buf_str(&slot->ask.answer), stored)) {
        work_finish(import, slot, import->resumed || slot->doubt ? CREATED : PRESENT);
    } else {
        work_refuse(import, slot, "the setting already exists with a different value");
    }
}

// Reports that the import changes an account's name. These reports are never suppressed, because the admin
// has to check each of them.
static void say_rename(struct import *import, const struct value *identity, const struct slot *slot,
                       const char *what) {
    struct str login = buf_str(&slot->record.login), name = buf_str(&slot->record.name);
    struct str before = value_member_text(identity, "name");
    progress_hide(&import->progress);
    say("line %" PRIu64 ": %.*s, \"%.*s\" to \"%.*s\": %s", slot->line, (int)login.len, login.ptr,
        (int)before.len, before.ptr ? before.ptr : "", (int)name.len, name.ptr, what);
}

static void send_change(struct import *import, struct slot *slot) {
    if (import->api.args->dry_run) {
        tell(import, slot, "change  ", buf_str(&slot->change));
        work_finish(import, slot, CHANGED);
        return;
    }
    work_change(import, slot, 0);
}

// Fills slot->change. User attributes alone are no reason to refuse the line of an account that this importer may not
// change.
static int find_change(struct import *import, const struct value *identity, struct slot *slot) {
    bool forbidden =
        !import->api.is_admin || (import->api.is_token && value_is_true(value_member(identity, "admin")));
    if (update_find(import, identity, slot)) return -1;
    if (!forbidden || slot->change.len == 0 || !list_record_drop_attributes(&slot->record)) return 0;
    if (update_find(import, identity, slot)) return -1;
    struct list_doubt *kept = &import->kept_attributes;
    if (slot->change.len == 0 && (kept->count++ == 0 || slot->line < kept->line)) kept->line = slot->line;
    return 0;
}

static void take_difference(struct import *import, const struct value *identity, struct slot *slot) {
    bool new_owner = existing_changes_owner(import, identity, slot);
    str_copy(value_member_text(identity, "uuid"), slot->made, sizeof slot->made);
    if (!new_owner && guard_begin(import, identity, slot)) return;
    if (find_change(import, identity, slot)) {
        work_refuse(import, slot, "out of memory");
        return;
    }
    if (slot->change.len > 0 && !import->api.is_admin) {
        work_refuse(import, slot,
                    "only an admin can update an account; use an admin token (herald help admin)");
        return;
    }
    if (slot->change.len > 0 && import->api.is_token && value_is_true(value_member(identity, "admin"))) {
        work_refuse(
            import, slot,
            "this account is an admin, which an admin token cannot change; import as an admin user (--user)");
        return;
    }
    if (new_owner && value_is_true(value_member(identity, "admin"))) {
        say_rename(import, identity, slot,
                   "refused, because an import never gives an admin's account to another person; use herald "
                   "user modify");
        work_finish(import, slot, REFUSED);
        return;
    }
    if (new_owner && !import->api.args->reassign) {
        say_rename(
            import, identity, slot,
            "refused, because the account seems to belong to another person; use another login, delete the "
            "account, or give --reassign to disable it and create a new account");
        work_finish(import, slot, REFUSED);
        return;
    }
    if (new_owner) {
        say_rename(import, identity, slot,
                   slot->record.has_password || slot->password[0]
                       ? "new owner with a new account"
                       : "new owner with a new account; use herald user link to let the user set a password");
        tell(import, slot, "change  ", buf_str(&slot->change));
        reassign_begin(import, identity, slot);
        return;
    }
    if (existing_is_renamed(identity, slot))
        say_rename(import, identity, slot, "the full name changes; the password is kept");
    existing_note(import, identity, slot);
    if (slot->change.len == 0)
        work_finish(import, slot, PRESENT);
    else
        send_change(import, slot);
}

// Refuses a line whose address cannot be verified, because only one account can verify each address.
static void refuse_shared_address(struct import *import, struct slot *slot, const char *cause) {
    const struct list_record *record = &slot->record;
    struct buf why = {0};
    int status = buf_printf(&why, "%.*s: %s; give this user another address, or %s", (int)record->login.len,
                            record->login.data, cause,
                            record->declared_verified
                                ? "mark it as unverified in the file"
                                : "import the file again with --email-verified no to leave it unverified") ||
                 buf_append(&why, "", 1);
    work_refuse(import, slot, status ? cause : why.data);
    buf_free(&why);
}

// Refuses a line that has failed a check of --dry-run. A preview reports a shared address without a code.
static void refuse_checked(struct import *import, struct slot *slot, const char *cause) {
    if (strstr(cause, "has this verified e-mail address") ||
        strstr(cause, "has the same verified e-mail address"))
        refuse_shared_address(import, slot, cause);
    else
        work_refuse(import, slot, cause);
}

static bool has_code(struct import *import, const struct slot *slot, const char *code) {
    struct err err;
    const struct value *problem = value_read(import->api.parser, buf_str(&slot->ask.answer), &err);
    return str_equal_text(value_member_text(problem, "code"), code);
}

// Refuses a line because the server has refused to create or change its account.
static void refuse_response(struct import *import, struct slot *slot) {
    struct buf words = {0};
    if (slot->record.verified && has_code(import, slot, "email_taken"))
        refuse_shared_address(import, slot, "another account has already verified this e-mail address");
    else
        work_refuse(import, slot, refusal_words(import->api.parser, &slot->ask, &words));
    buf_free(&words);
}

static void take_change(struct import *import, struct slot *slot) {
    if (slot->ask.status == 200)
        work_finish(import, slot, CHANGED);
    else if (slot->ask.status == 404) // deleted in the meantime
        work_look(import, slot, 0);
    else
        refuse_response(import, slot);
}

static void would_create(struct import *import, struct slot *slot) {
    struct err err;
    if (line_check_unique(&slot->record, slot->line, &import->unique, &err) != 0) {
        refuse_checked(import, slot, err.text);
        return;
    }
    struct buf attributes = {0};
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT && import->api.args->dry_run; each++) {
        struct str value = user_list_get(str_of(slot->record.attributes), each);
        if (value.len > 0)
            (void)buf_printf(&attributes, "%s%s \"%.*s\"", attributes.len > 0 ? ", " : "",
                             user_attributes[each].label, (int)value.len, value.ptr);
    }
    tell(import, slot, "create  ", buf_str(&attributes));
    buf_free(&attributes);
    work_finish(import, slot, CREATED);
}

int response_check_preview(struct import *import, const struct slot *slot, struct err *err) {
    const struct value *preview = value_read(import->api.parser, buf_str(&slot->ask.answer), err);
    const struct value *lines = value_member(preview, "lines");
    if (slot->ask.status != 200 || value_kind(lines) != VALUE_ARRAY) {
        struct buf words = {0};
        err_set(err, ERR_INVALID, "the server did not check the line: %s",
                refusal_words(import->api.parser, &slot->ask, &words));
        buf_free(&words);
        return -1;
    }
    struct value_walk walk = value_walk(lines);
    struct str why = value_member_text(value_next(&walk), "why");
    struct str trouble = value_member_text(preview, "trouble");
    if (why.len > 0) return err_set(err, ERR_INVALID, "%.*s", (int)why.len, why.ptr);
    if (trouble.len == 0) return 0;
    return err_set(err, ERR_INVALID, "the server did not check the line: %.*s", (int)trouble.len,
                   trouble.ptr);
}

// A proxy's 404 has no such body.
bool response_lacks_previews(struct import *import, const struct slot *slot) {
    struct err err;
    const struct value *problem = value_read(import->api.parser, buf_str(&slot->ask.answer), &err);
    return slot->ask.status == 404 && value_member_text(problem, "title").len > 0;
}

static void take_absent(struct import *import, struct slot *slot) {
    struct err err;
    if (line_check_new(&slot->record, work_importer(import), &err) != 0) {
        work_refuse(import, slot, err.text);
    } else if (import->api.args->dry_run && import->api.is_admin) {
        work_preview(import, slot, 0);
    } else if (import->api.args->dry_run) {
        would_create(import, slot);
    } else if (!reassign_release(import, slot)) { // The account was deleted or renamed in the meantime.
        if (slot->made[0]) work_make_key(import, slot, true);
        slot->made[0] = '\0';
        work_create(import, slot, 0);
    }
}

static void take_existing(struct import *import, struct slot *slot) {
    struct err err;
    const struct value *identity = value_read(import->api.parser, buf_str(&slot->ask.answer), &err);
    bool made = slot->made[0] && str_equal_text(value_member_text(identity, "uuid"), slot->made);
    if (made && slot->ours) {
        work_finish(import, slot, CREATED);
    } else if (import->api.args->update) {
        take_difference(import, identity, slot);
    } else if (made || !slot->record.named ||
               str_equal(value_member_text(identity, "name"), buf_str(&slot->record.name))) {
        if (guard_begin(import, identity, slot)) return;
        existing_note(import, identity, slot);
        work_finish(import, slot, PRESENT);
    } else if (value_is_true(value_member(identity, "admin")) &&
               (work_importer(import) != IMPORTER_ADMIN || existing_changes_owner(import, identity, slot))) {
        work_refuse(import, slot, LINE_TAKEN_BY_ADMIN);
    } else {
        struct str login = buf_str(&slot->record.login);
        err_set(
            &err, ERR_EXISTS,
            "the login is taken by a user with a different name; if %.*s is the same person, add --update",
            (int)login.len, login.ptr);
        work_refuse(import, slot, err.text);
    }
}

// Handles the guard's check of an existing user, or the --dry-run check of a new one. Without previews, only the
// client's own checks apply.
static void take_preview(struct import *import, struct slot *slot) {
    struct err err;
    if (is_guarding(slot)) {
        if (guard_take(import, slot)) take_existing(import, slot);
    } else if (response_lacks_previews(import, slot) || response_check_preview(import, slot, &err) == 0) {
        would_create(import, slot);
    } else {
        refuse_checked(import, slot, err.text);
    }
}

// The lookup of an admin's own verified address returns that admin's account, which is not the account of this line.
static bool has_other_login(struct import *import, const struct slot *slot) {
    struct err err;
    struct login found, wanted;
    const struct value *identity = value_read(import->api.parser, buf_str(&slot->ask.answer), &err);
    return login_parse(value_member_text(identity, "login"), &found, NULL) == 0 &&
           login_parse(buf_str(&slot->record.login), &wanted, NULL) == 0 &&
           strcmp(found.fold, wanted.fold) != 0;
}

// Returns true if the server rejected a field as unknown, which identifies an older server.
static bool is_unknown_member(struct import *import, const struct slot *slot) {
    struct err err;
    const struct value *problem = value_read(import->api.parser, buf_str(&slot->ask.answer), &err);
    struct str detail = value_member_text(problem, "detail");
    return slot->ask.status == 422 && (slot->record.plain > 0 || slot->changes) &&
           (str_equal_text(detail, "this field is unknown; leave it out") ||
            str_equal_text(detail, "this member is not known here; leave it out")); // before 0.2.0
}

static void take_group(struct import *import, struct slot *slot) {
    const char *why;
    bool more = groups_take(import, slot, &why);
    if (why) work_say_lines(import, slot->line, slot->line, why);
    import->incomplete |= why != NULL;
    if (more) return;
    slot->joined = true;
    work_finish(import, slot, slot->end);
}

static bool names_field(struct import *import, const struct slot *slot, const char *field) {
    struct err err;
    const struct value *problem = value_read(import->api.parser, buf_str(&slot->ask.answer), &err);
    return str_equal_text(value_member_text(problem, "field"), field);
}

// Returns true if an older server does not know a user attribute, or if a cluster refuses it because of an older node.
static bool lacks_attributes(struct import *import, const struct slot *slot) {
    if (slot->record.attribute_bytes == 0 || (slot->ask.status != 503 && slot->ask.status != 422))
        return false;
    if (slot->ask.status == 422 && !is_unknown_member(import, slot)) return false;
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++)
        if (names_field(import, slot, user_attributes[each].field)) return true;
    return false;
}

// Returns true if the response affects the whole import rather than just this record.
static bool take_general(struct import *import, struct slot *slot) {
    unsigned status = slot->ask.status;
    // A valid admin token may do everything except create or change an admin, so a 403 for such a token
    // rejects only this record.
    if (status == 401 || (status == 403 && !import->api.is_token)) {
        give_up(import, slot);
    } else if (status == 429) {
        wait_limit(import, slot);
    } else if (lacks_attributes(import, slot)) {
        import->no_attributes = list_record_drop_attributes(&slot->record);
        if (slot->changes)
            work_look(import, slot, 0);
        else
            work_begin(import, slot);
    } else if (status == 503) {
        try_again(import, slot);
    } else if (status == 400 && slot->looks && !slot->joins && names_field(import, slot, "groups")) {
        import->no_groups = true; // An older server cannot list groups.
        work_look(import, slot, 0);
    } else {
        return false;
    }
    return true;
}

static void take_answer(struct import *import, struct slot *slot) {
    if (take_general(import, slot)) return;
    if (slot->joins) {
        take_group(import, slot);
        return;
    }
    if (slot->reassignment.step) {
        reassign_take(import, slot);
        return;
    }
    if (slot->previews) {
        take_preview(import, slot);
        return;
    }
    switch (slot->ask.status) {
    case 412:
        if (slot->changes) break;
        work_look(import, slot, 0);
        return;
    case 422:
        if (!is_unknown_member(import, slot)) break;
        import->plain = true;
        if (slot->changes)
            work_look(import, slot, 0);
        else
            work_begin(import, slot);
        return;
    case 409:
        // If 409 Conflict repeats although no account has the login, the cause is something else, such as a
        // verified e-mail address that is already in use.
        if (!slot->changes && !has_code(import, slot, "uuid_taken") && slot->conflicts++ < CONFLICTS_MOST) {
            work_look(import, slot, 0);
            return;
        }
        break;
    default: break;
    }
    if (slot->changes) {
        take_change(import, slot);
    } else if (slot->record.setting && slot->looks && (slot->ask.status == 200 || slot->ask.status == 404)) {
        take_setting(import, slot);
    } else if (slot->looks && slot->ask.status == 200 && !has_other_login(import, slot)) {
        take_existing(import, slot);
    } else if (slot->looks && (slot->ask.status == 200 || slot->ask.status == 404)) {
        take_absent(import, slot);
    } else if (slot->ask.status == 201 && slot->ask.replayed && slot->record.setting) {
        work_look(import, slot, 0);
    } else if (slot->ask.status == 201 && slot->ask.replayed) {
        take_replay(import, slot);
    } else if (slot->ask.status == 201) {
        work_finish(import, slot, CREATED);
    } else {
        refuse_response(import, slot);
    }
}

void response_take(struct import *import, struct slot *slot) {
    if (slot->ask.end == ASK_ANSWERED) {
        take_answer(import, slot);
        return;
    }
    if (slot->ask.end == ASK_UNKNOWN) slot->doubt = true;
    try_again(import, slot);
}
