// Generates an application's client secret, or checks the secret that an admin supplies. See app_reading.h.
#include "http/apps/app_reading.h"

#include "base/imported_hash.h"

// A secret has a fast digest and no rate limit, so it must be too long to guess.
#define SUPPLIED_MIN 32
#define SUPPLIED_MAX 512

static bool contains(struct str text, const char *part) {
    for (; text.len > 0; text.ptr++, text.len--)
        if (str_starts_caseless(text, part)) return true;
    return false;
}

// A hash may have been copied with its quotes or its key, so the marks count at any position.
static bool is_hash(struct str text) {
    static const char *const marks[] = {"$pbkdf2", "$argon2", "$scrypt$", "$bcrypt",
                                        "$2a$",    "$2b$",    "$2y$",     "$rounds="};
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        if (contains(text, marks[i])) return true;
    return imported_hash_looks_hashed(text);
}

static bool has_surroundings(struct str text) {
    char first = text.ptr[0], last = text.ptr[text.len - 1];
    return first == ' ' || last == ' ' || (first == last && (first == '"' || first == '\'')) ||
           contains(text, "secret: ") || contains(text, "secret = ") || contains(text, "_secret=");
}

#define NEW_SECRET "create one with: openssl rand -hex 32"

// Returns NULL, or a cause and a remedy that do not quote the secret. RFC 6749 permits printable ASCII.
static const char *secret_problem(struct str text) {
    if (text.len > SUPPLIED_MAX) return "the limit is 512 characters for a client secret; " NEW_SECRET;
    if (contains(text, "$plaintext$"))
        return "Authelia's prefix $plaintext$ is not part of the client secret; give only what follows it";
    if (is_hash(text))
        return "this is a hash, as in Authelia's configuration, and not the client secret; copy the secret "
               "from the application's own settings, or " NEW_SECRET;
    for (size_t i = 0; i < text.len; i++)
        if (text.ptr[i] < ' ' || text.ptr[i] > '~')
            return "a client secret can have only printable ASCII characters; copy it again as plain text, "
                   "or " NEW_SECRET;
    if (text.len < SUPPLIED_MIN) return "a client secret needs at least 32 characters; " NEW_SECRET;
    if (has_surroundings(text))
        return "the client secret has quotes, spaces or the name of a setting around it; give only the "
               "secret";
    return NULL;
}

// A public client gets a secret too, but nobody learns it. The client therefore has no working secret if it
// later becomes confidential.
static void generate(struct app_edit *edit, struct change *change) {
    secret_token(edit->secret);
    secret_token(edit->secret + SECRET_TOKEN_SIZE - 1);
    token_digest(str_of(edit->secret), &change->token);
    if (edit->app.settings.flags & APP_PUBLIC) secret_wipe(edit->secret, sizeof edit->secret);
}

bool app_choose_secret(const struct value *supplied, struct app_edit *edit, struct change *change,
                       struct app_refusal *refusal) {
    if (supplied == NULL) {
        generate(edit, change);
        return true;
    }
    const char *problem = value_kind(supplied) == VALUE_TEXT ? secret_problem(value_text(supplied))
                                                             : "the value must be a string";
    if (edit->app.settings.flags & APP_PUBLIC)
        problem = "a public client has no secret; leave out either --public or the client secret";
    if (problem != NULL) return app_refuse(refusal, PROBLEM_FIELD, "client_secret", "%s", problem);
    token_digest(value_text(supplied), &change->token);
    return true;
}

bool app_replace_secret(const struct app_request *request, struct app_edit *edit, struct change *change,
                        struct app_refusal *refusal) {
    if (edit->app.settings.flags & APP_PUBLIC)
        return app_refuse(refusal, PROBLEM_FIELD, "public",
                          "a public client has no secret; first run herald app modify NAME --unset public");
    if (request->operation != APP_SUPPLY_SECRET) return app_choose_secret(NULL, edit, change, refusal);
    const struct value *supplied = value_member(request->body, "client_secret");
    if (supplied != NULL && value_count(request->body) == 1)
        return app_choose_secret(supplied, edit, change, refusal);
    return app_refuse(refusal, PROBLEM_FIELD, "client_secret",
                      "the body must be an object whose only field is client_secret");
}
