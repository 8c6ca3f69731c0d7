// Collects and writes the response of POST /v1/import. See import_state.h.
#include "http/directory/import_state.h"

#include "http/call_answer.h"
#include "http/cursor.h"
#include "http/directory/import_columns.h"

#define LINES_MOST 1000u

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
