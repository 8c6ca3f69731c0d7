// Reads and changes avatars and the logo over HTTP. See avatar_routes.h.
#include "http/files/avatar_routes.h"

#include "auth/rate_table.h"
#include "base/clock.h"
#include "base/media_type.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/files/download.h"
#include "http/files/file_routes.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "store/files/avatars.h"
#include "store/files/missing_files.h"
#include "store/messages/rooms.h"

// --- reading -------------------------------------------------------------------------------------------------

// A version is a database revision, so another image can get the same version after a restore. A restore also ends all
// sessions, and Vary ties a cached avatar to its session. The logo needs no session, and is cached only briefly instead.
#define CACHE_AVATAR "private, max-age=604800\r\nVary: Authorization, Cookie"
#define CACHE_LOGO   "max-age=3600"

// Sets *version to the parameter `v`, or to 0 if that is not a number. Returns false if it has refused the request.
static bool read_version(struct call *call, uint64_t *version) {
    struct str text;
    bool found;
    if (!call_parameter(call, "v", &found, &text)) return false;
    if (!found || !text_parse_u64(text, version)) *version = 0;
    return true;
}

static enum step_result step_send_avatar(struct call *call) {
    struct store *store = worker_store(call->worker);
    struct avatar avatar = {0};
    struct err err;
    uint64_t version;
    if (!read_version(call, &version)) return STEP_OVER;
    // The store keeps the logo under the nil UUID.
    int found = uuid_is_nil(&call->target) ? 0 : call_knows(call, &call->target, &err);
    if (found == 1) found = store_avatar(store, &call->target, &avatar, &err);
    bool may_lag = found == 0 || (found == 1 && version > avatar.version);
    if (may_lag && steps_catch_up(call)) return STEP_WAITING;
    if (found < 0)
        call_broken(call, &err);
    else if (found == 0)
        call_problem(call, PROBLEM_NO_AVATAR, "the user has no avatar, or you may not look up this user",
                     NULL);
    else
        download_respond(call, &avatar.file, version == avatar.version ? CACHE_AVATAR : DOWNLOAD_REVALIDATE);
    return STEP_OVER;
}

static const struct step avatar_read_steps[] = {
    STEPS_AUTHORIZE,
    STEP(step_send_avatar),
};

static void send_logo(struct call *call) {
    struct avatar logo;
    struct err err;
    uint64_t version;
    if (!read_version(call, &version)) return;
    int found = store_avatar(worker_store(call->worker), LOGO_OWNER, &logo, &err);
    if (found < 0)
        call_broken(call, &err);
    else if (found == 0)
        call_problem(call, PROBLEM_NO_AVATAR, "this site has no logo; an admin can upload one", NULL);
    else
        download_respond(call, &logo.file, version == logo.version ? CACHE_LOGO : "no-cache");
}

// --- writing -------------------------------------------------------------------------------------------------

// A route of the logo has no account in its path, so call->target is nil. These writes are idempotent, and need no key.
static bool begin_change(struct call *call) {
    if (call->route->who == WHO_OWNER && uuid_is_nil(&call->target))
        return call_refuse(call, PROBLEM_NO_IDENTITY, "no account has the nil UUID; the logo is at /v1/logo",
                           NULL);
    if (!edit_new(call, CHANGE_AVATAR_PUT)) return false;
    call->edit->proposal.change = (struct change){.kind = CHANGE_AVATAR_PUT, .member = call->target};
    return permit_self_service(call);
}

// A removal is never limited, because it advances the revision at most once for each new avatar.
static bool is_rate_limited(const struct call *call) {
    return call->route->method == METHOD_PUT && !call_is_admins(call);
}

static bool put_image(struct call *call) {
    if (!begin_change(call)) return false;
    if (image_type_of(call->request->body) == NULL)
        return call_refuse(call, PROBLEM_MEDIA,
                           TRANSLATABLE("the body must be a PNG, JPEG, GIF or WebP image"), NULL);
    struct rate_table *changes = call->worker->server->avatar_changes;
    uint64_t wait_ms =
        is_rate_limited(call) ? rate_table_take(changes, &call->target, clock_monotonic_ms()) : 0;
    if (wait_ms > 0)
        return call_refuse_wait(
            call, PROBLEM_WAIT,
            TRANSLATABLE("you can change your avatar 20 times in an hour; try again later"), wait_ms);
    uuid_random(&call->edit->proposal.change.uuid);
    call->edit->proposal.change.value = call->request->body;
    return true;
}

static enum step_result step_respond(struct call *call) {
    struct answer *answer = &call->edit->proposal.answer;
    // A removal without an effect is not the replay of an earlier request.
    if (answer->outcome == OUTCOME_REPEATED) answer->outcome = OUTCOME_DONE;
    // Clients repeat a request that has not reached the log.
    if (answer->outcome == OUTCOME_FAILED && is_rate_limited(call))
        rate_table_refund(call->worker->server->avatar_changes, &call->target);
    if (answer->outcome != OUTCOME_DONE && answer->outcome != OUTCOME_ABSENT) return file_refuse_change(call);
    // A node acknowledges only an image that it holds, because all other nodes may have skipped it too.
    if (missing_files_has(&call->edit->proposal.change.uuid))
        call_problem(call, PROBLEM_FILE_MISSING, "this server could not store the image; repeat the request",
                     NULL);
    else
        call_changed(call, answer);
    return STEP_OVER;
}

static const struct step write_steps[] = {
    STEPS_AUTHORIZE,   STEP(step_change), STEP(step_propose),
    STEP(step_copies), STEP(step_audit),  STEP(step_respond),
};

// --- the routes ----------------------------------------------------------------------------------------------

#define AVATAR "/v1/identities/{uuid}/avatar"
#define LOGO   "/v1/logo"
#define IMAGE  "The body is a PNG, JPEG, GIF or WebP image of at most 64 KiB. "

static const struct route routes[] = {
    {METHOD_GET, AVATAR, WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .steps = avatar_read_steps, .limited = true,
     .room = ROOM_NOT_NEEDED, .query = "v", .headers = "If-None-Match Range If-Range", .guests = true,
     .operation = "getAvatar", .tag = "identities", .summary = "Get a user's avatar",
     .about = "Needs a signed-in client that may see the user's name.",
     .gives = "200 FileContents,206 FileContents,304,404,416"},
    {METHOD_PUT, AVATAR, WHO_OWNER, TAKES_BYTES, AVATAR_MAX, .prepare = put_image, .steps = write_steps,
     .guests = true, .operation = "setAvatar", .tag = "identities", .summary = "Set a user's avatar",
     .about = IMAGE "Needs the same rights as a change of the full name on an open server.",
     .body = "FileContents", .gives = "204,404,415,507"},
    {METHOD_DELETE, AVATAR, WHO_OWNER, TAKES_NOTHING, JSON_MAX, .prepare = begin_change, .steps = write_steps,
     .guests = true, .operation = "removeAvatar", .tag = "identities", .summary = "Remove a user's avatar",
     .about = "Succeeds also if the user has no avatar.", .gives = "204,404"},

    {METHOD_GET, LOGO, WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = send_logo, .query = "v",
     .headers = "If-None-Match Range If-Range", .operation = "getLogo", .tag = "settings",
     .summary = "Get the site's logo",
     .about = "Needs no authentication, even on a private server, because the sign-in page shows the logo.",
     .gives = "200 FileContents,206 FileContents,304,400,404,416,503"},
    {METHOD_PUT, LOGO, WHO_ADMIN, TAKES_BYTES, AVATAR_MAX, .prepare = put_image, .steps = write_steps,
     .operation = "setLogo", .tag = "settings", .summary = "Set the site's logo",
     .about = IMAGE "Works also while uploads are turned off.", .body = "FileContents",
     .gives = "204,415,507"},
    {METHOD_DELETE, LOGO, WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .prepare = begin_change, .steps = write_steps,
     .operation = "removeLogo", .tag = "settings", .summary = "Remove the site's logo",
     .about = "Succeeds also if there is no logo.", .gives = "204"},
};

static const struct openapi_parameter parameters[] = {
    {"v", "query", "{$ref: '#/components/schemas/ImageVersion'}",
     "Gives each version its own address, so that an open page loads it. The response is always the current "
     "image, and may be cached only if this is its version."},
    {0},
};

const struct api_section avatars_api = {routes, sizeof routes / sizeof routes[0], parameters, NULL, NULL};
