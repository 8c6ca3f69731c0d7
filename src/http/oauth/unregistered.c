// Writes the page for an unregistered client or address. See unregistered.h.
#include "http/oauth/unregistered.h"

#include "base/translatable.h"

#include <string.h>

// Appends one argument of a shell command. An admin may paste the command, and anybody can choose the text.
static int append_argument(struct buf *out, struct str text) {
    bool is_plain = text.len > 0;
    for (size_t i = 0; i < text.len; i++)
        is_plain &= strchr("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._/:%=",
                           text.ptr[i]) != NULL;
    int rc = buf_append_text(out, is_plain ? " " : " '");
    for (size_t i = 0; i < text.len; i++)
        rc |= text.ptr[i] == '\'' ? buf_append_text(out, "'\\''") : buf_append(out, &text.ptr[i], 1);
    return is_plain ? rc : rc | buf_append_text(out, "'");
}

// Writes the command that registers the address `sent`.
static int write_remedy(const struct app *app, struct str id, struct str sent, bool is_logout,
                        struct buf *out) {
    const char *option = is_logout ? " --after-logout" : " --redirect";
    struct str registered = STR(""), uri;
    if (app != NULL) registered = str_of(is_logout ? app->settings.after_logout : app->settings.redirects);
    int rc = buf_printf(out, "herald app %s", app != NULL ? "modify" : "add");
    rc |= append_argument(out, app_name_valid(id) ? id : STR("NAME"));
    while (text_line(&registered, &uri)) { // The command replaces the whole list.
        rc |= buf_append_text(out, option);
        rc |= append_argument(out, uri);
    }
    rc |= buf_append_text(out, option);
    rc |= append_argument(out, sent);
    return app != NULL ? rc : rc | buf_append_text(out, " --group GROUP");
}

enum step_result unregistered_send_page(struct call *call, const struct app *app) {
    const struct oauth_call *state = oauth_call_of(call);
    bool is_logout = state->request.logout;
    struct str id = app != NULL ? str_of(app->name) : state->form.client_id;
    struct str uri = is_logout ? state->form.post_logout_redirect_uri : state->form.redirect_uri;
    const struct placeholder values[] = {{"id", id}, {"uri", uri}, {0}};
    const char *title = is_logout     ? TRANSLATABLE("Signed out")
                        : app != NULL ? TRANSLATABLE("Unknown redirect URI")
                                      : TRANSLATABLE("Unknown application");
    const char *text = app != NULL
                           ? TRANSLATABLE("The application sent the client ID \"{id}\" and the redirect URI "
                                          "\"{uri}\", but this redirect URI is not registered. If you are an "
                                          "admin and you have just set up this application, register it with "
                                          "this command. Never register an address that you do not know.")
                           : TRANSLATABLE("The application sent the client ID \"{id}\" and the redirect URI "
                                          "\"{uri}\", but this client ID is not registered. If you are an "
                                          "admin and you have just set up this application, register it with "
                                          "this command. Never register an address that you do not know.");
    struct buf command = {0};
    if (write_remedy(app, id, uri, is_logout, &command) != 0) call->conn->doomed = true;
    (void)oauth_send_page(call, 400, title, text, values, buf_str(&command));
    buf_free(&command);
    return STEP_OVER;
}
