// The example bodies in docs/openapi.yaml. tests/system/api/test_openapi.py validates them against
// their schemas.
#include "http/api_section.h"

#include <stddef.h>

#define USER_ID "3f2b8c1e-7a54-4d09-9b6e-2c81d5f0a437"
#define TIME    "'2026-01-31T09:30:00.000Z'"
#define EXPIRY  "'2026-01-31T21:30:00.000Z'"
#define TIMES   "created_at: " TIME ", modified_at: " TIME
#define USER    "{uuid: " USER_ID ", login: alice, name: Alice Smith, " TIMES ", created_from: 192.0.2.10}"
#define GROUP   "{uuid: 9d41e6a0-52c3-4b7f-8e15-6a0f3c9b72d8, name: support, members: 1, " TIMES "}"
#define SETTING "{key: app/theme, version: 1, size: 4, modified_at: " TIME "}"

const struct openapi_example core_examples[] = {
    {"NewIdentity", NULL, "{login: alice, name: Alice Smith, password: correct horse battery}"},
    {"Identity", NULL, USER},
    {"IdentityOrPage", NULL, "{identities: [" USER "], next: null}"},
    {"IdentityPatch", NULL, "{name: Alice Smith}"},
    {"Value", "importPeople", "\"login,name\\nalice,Alice Smith\\n\""},
    {"Import", NULL,
     "{separator: ',', columns: [{name: login, is: login}, {name: name, is: name}], first: [{login: alice, "
     "name: Alice Smith, email: '', groups: [], password: false}], made: 1, present: 0, refused: 0, "
     "no_password: 1, lines: [], next: null}"},
    {"SignIn", NULL, "{login: alice, password: correct horse battery}"},
    {"Session", NULL, "{uuid: " USER_ID ", login: alice, admin: false, until: " EXPIRY "}"},
    {"Link", NULL, "{address: 'https://chat.example.org/#link=TOKEN', until: '2026-02-07T09:30:00.000Z'}"},
    {"Sessions", NULL,
     "{sessions: [{id: c7a90b35-1e68-4f2d-a4c7-58e3b1d60f92, client: 'Firefox, Linux', address: 192.0.2.10, "
     "since: " TIME ", until: " EXPIRY ", self: true}]}"},
    {"NewGroup", NULL, "{name: support}"},
    {"Group", NULL, GROUP},
    {"GroupPage", NULL, "{groups: [" GROUP "], next: null}"},
    {"GroupOrPage", NULL, "{groups: [" GROUP "], next: null}"},
    {"GroupPatch", NULL, "{name: support}"},
    {"Membership", NULL, "{muted: false}"},
    {"MemberPage", NULL, "{members: [{uuid: " USER_ID ", login: alice, name: Alice Smith}], next: null}"},
    {"Activity", NULL, "{type: Note, content: Hello}"},
    {"Accepted", NULL, "{authenticated_user: alice}"},
    {"MessageEvents", NULL,
     "\"id: CURSOR\\ndata: "
     "{\\\"activity\\\":{\\\"type\\\":\\\"Note\\\",\\\"content\\\":\\\"Hello\\\",\\\"authenticated_user\\\":"
     "\\\"alice\\\"},\\\"at\\\":1769851800000,\\\"name\\\":[\\\"east\\\",5]}\\n\\n\""},
    {"ChangeEvents", NULL,
     "\"id: 1.42\\nevent: setting_put\\ndata: "
     "{\\\"clock\\\":\\\"1.42\\\",\\\"kind\\\":\\\"setting_put\\\",\\\"at\\\":\\\"2026-01-31T09:30:00."
     "000Z\\\",\\\"key\\\":\\\"app/theme\\\"}\\n\\n\""},
    {"Value", NULL, "dark"},
    {"Setting", NULL, SETTING},
    {"SettingPage", NULL, "{settings: [" SETTING "], next: null}"},
    {"Document", NULL, "\"openapi: 3.1.0\\ninfo:\\n  title: Herald\\n\""},
    {"About", NULL,
     "{name: chat, version: 0.4.0, registration: open, anonymous: accept, max_message: 65536, has_admin: "
     "true}"},
    {"Servers", NULL,
     "{servers: [{id: SERVER_ID, parent: '', name: chat, state: linked, address: '192.0.2.1:3780', clients: "
     "12, version: 0.4.0}]}"},
    {"Load", NULL,
     "{cores: 4, numbers: [at, activities, sign_ins, wrong, cpu_ms, listeners, connections, sent_us, "
     "disk_free, away], steps: [[1769851800000, 25, 2, 0, 40, 12, 14, 250, 52000000000, 0]]}"},
    {"Health", "live", "{status: live}"},
    {"Health", "ready", "{status: ready}"},
    {"Metrics", NULL, "\"# TYPE herald_accounts gauge\\nherald_accounts 42\\n\""},
    {NULL, NULL, NULL},
};
