// The routes for user rooms, and their part of the OpenAPI document.
#include "http/messaging/user_room_routes.h"

#define ROOMS  "/v1/rooms"
#define ROOM   "/v1/rooms/{uuid}"
#define MEMBER "/v1/rooms/{uuid}/members/{member}"
#define WRITE  .steps = user_room_write_steps, .headers = "Idempotency-Key", .tag = "rooms"

static const struct route routes[] = {
    {METHOD_GET, ROOMS, WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .handle = user_rooms_list, .limited = true,
     .query = "q all creator limit after members temporary user", .guests = true, .operation = "listRooms",
     .tag = "rooms", .summary = "List user rooms",
     .about = "Returns a page of the open rooms and the user's private rooms, in order of creation.",
     .gives = "200 RoomPage"},
    {METHOD_POST, ROOMS, WHO_KNOWN, TAKES_JSON, JSON_MAX, .prepare = user_rooms_create, WRITE,
     .limited = true, .operation = "createRoom", .summary = "Create a user room",
     .about = "Creates a room with the user as its moderator. The setting `herald.rooms` decides who may.",
     .body = "NewRoom", .gives = "201 Room,404,409"},
    {METHOD_GET, ROOM, WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .handle = user_rooms_get, .limited = true,
     .room = ROOM_IN_PATH, .query = "creator", .guests = true, .operation = "getRoom", .tag = "rooms",
     .summary = "Get a user room",
     .about = "Returns a room. Only its members and admins can see a private room.", .gives = "200 Room,404"},
    {METHOD_PATCH, ROOM, WHO_KNOWN, TAKES_PATCH, JSON_MAX, .prepare = user_rooms_modify, WRITE,
     .limited = true, .operation = "modifyRoom", .summary = "Update a user room",
     .about = "Renames or archives a room, or makes it private. Only its moderators and admins can.",
     .body = "RoomChange", .gives = "200 Room,404,409"},
    {METHOD_DELETE, ROOM, WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .prepare = user_rooms_delete, WRITE,
     .limited = true, .operation = "deleteRoom", .summary = "Delete a user room",
     .about =
         "Deletes a room and its messages. Admins can delete any room. Moderators can delete a temporary "
         "room, unless an admin has moderated there. The name stays reserved, unless the room was temporary.",
     .gives = "204,404"},
    {METHOD_GET, ROOM "/members", WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .handle = user_rooms_members,
     .limited = true, .room = ROOM_IN_PATH, .query = "limit after flagged online begins users details",
     .ignored = "status", .guests = true, .operation = "listRoomMembers", .tag = "rooms",
     .summary = "List the members of a user room",
     .about =
         "Returns a page of members in the order in which they joined. Only members and admins can read the "
         "list, and with `directory = admin` only admins and the room's guests.",
     .gives = "200 MemberPage,404"},
    {METHOD_GET, ROOM "/joins", WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .handle = user_rooms_joins,
     .limited = true, .query = "limit after", .guests = true, .operation = "listRoomJoins", .tag = "rooms",
     .summary = "List who was added to a user room",
     .about =
         "Returns a page of the users who were added to the room, or who joined it while it was private, "
         "newest first. Only members and admins can read the list. With `directory = admin`, a member "
         "does not see whom other users have added, unless both are admins.",
     .gives = "200 RoomJoinPage,404"},
    {METHOD_PUT, MEMBER, WHO_KNOWN, TAKES_JSON, JSON_MAX, .prepare = user_rooms_put_member, WRITE,
     .limited = true, .optional_body = true, .operation = "putRoomMember",
     .summary = "Join a user room, or set a member",
     .about =
         "Users can join an open room, and members can add the users to whom they may send direct messages. "
         "Only moderators and admins can send a body, or add a user who was removed.",
     .body = "Membership", .gives = "204,404,409"},
    {METHOD_DELETE, MEMBER, WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .prepare = user_rooms_drop_member, WRITE,
     .limited = true, .guests = true, .operation = "deleteRoomMember",
     .summary = "Leave a user room, or remove a member",
     .about =
         "Users can leave any room. Moderators and admins can remove another user, who cannot join again.",
     .gives = "204,404"},
    {METHOD_GET, "/v1/room-names", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = user_rooms_reserved_names,
     .query = "limit after", .operation = "listRoomNames", .tag = "rooms",
     .summary = "List reserved room names",
     .about = "Returns a page of the former names of renamed and deleted rooms, oldest first.",
     .gives = "200 RoomNamePage"},
    {METHOD_DELETE, "/v1/room-names/{name}", WHO_ADMIN, TAKES_NOTHING, JSON_MAX,
     .prepare = user_rooms_release_name, WRITE, .operation = "releaseRoomName",
     .summary = "Release a reserved room name", .about = "Makes a former name available to other rooms.",
     .gives = "204,404"},
};

static const struct openapi_parameter parameters[] = {
    {"uuid", "path", "{$ref: '#/components/schemas/Uuid'}", "The UUID of the room."},
    {"name", "path", "{type: string}", "The reserved name, percent-encoded."},
    {"q", "query", "{type: string}", "Return only rooms whose name contains this text, ignoring case."},
    {"all", "query", "{type: boolean, default: false}", "Also return all private rooms. Only admins can."},
    {"creator", "query", "{type: boolean, default: false}", "Add the field `creator`. Only admins can."},
    {"members", "query", "{type: string}",
     "Up to 100 UUIDs, separated by spaces. Return only the private rooms of exactly these users and the "
     "client's user, except for archived rooms. Temporary rooms match only with `temporary=true`."},
    {"temporary", "query", "{type: boolean}", "Return only temporary rooms, or only other rooms."},
    {"user", "query", "{$ref: '#/components/schemas/Uuid'}",
     "Return only the rooms of this user. Admins get all of them, and other clients those that they share "
     "with the "
     "user. A page may be short or empty although it has `next`."},
    {0},
};

#define NAME_PROPERTY                                                                                        \
    "        name: {type: string, description: \"Up to 63 characters. A leading `@` is ignored.\"}"

static const char *const schemas[] = {
    "    NewRoom:",
    "      type: object",
    "      additionalProperties: false",
    "      required: [name]",
    "      properties:",
    NAME_PROPERTY,
    "        private: {type: boolean, default: false}",
    "        topic: {type: string, description: One line of at most 255 bytes.}",
    "        temporary:",
    "          type: boolean",
    "          description: Moderators can delete the room.",
    "        conversation:",
    "          type: boolean",
    "          description: Whether a private room appears under its members' names. By default, it does if",
    "            its name has the form of `free_name`.",
    "    RoomChange:",
    "      type: object",
    "      additionalProperties: false",
    "      description: An omitted field stays unchanged.",
    "      properties:",
    NAME_PROPERTY,
    "        private: {type: boolean, description: A private room cannot become open.}",
    "        archived: {type: boolean, description: An archived room is read-only.}",
    "    Room:",
    "      type: object",
    "      required: [uuid, name, to, private, topic, archived, members, joined]",
    "      properties:",
    "        uuid: {$ref: '#/components/schemas/Uuid'}",
    "        name: {type: string}",
    "        to: {type: string, description: \"The name with its `@`, for the parameter `to`.\"}",
    "        private: {type: boolean}",
    "        topic: {type: string}",
    "        archived: {type: boolean}",
    "        temporary: {type: boolean, description: Present only for a temporary room.}",
    "        conversation: {const: true, description: The room is a conversation of several users.}",
    "        members: {type: integer, format: int32}",
    "        joined: {type: boolean, description: Whether the user who asks is a member.}",
    "        creator: {$ref: '#/components/schemas/RoomUser'}",
    "    RoomUser:",
    "      description: A user. The field is left out for a deleted account and for an admin token.",
    "      type: object",
    "      required: [uuid, login, name]",
    "      properties:",
    "        uuid: {$ref: '#/components/schemas/Uuid'}",
    "        login: {type: string}",
    "        name: {type: string}",
    "    RoomJoin:",
    "      type: object",
    "      required: [kind, at]",
    "      properties:",
    "        kind: {type: string, x-extensible-enum: [joined, added, added_by_admin]}",
    "        at: {type: integer, format: int64, description: Milliseconds since 1970.}",
    "        user: {$ref: '#/components/schemas/RoomUser'}",
    "        by: {$ref: '#/components/schemas/RoomUser'}",
    "    RoomJoinPage:",
    "      type: object",
    "      required: [joins, next]",
    "      properties:",
    "        joins: {type: array, items: {$ref: '#/components/schemas/RoomJoin'}}",
    "        next: {type: [string, 'null']}",
    "    RoomPage:",
    "      type: object",
    "      required: [rooms, next, can_create]",
    "      properties:",
    "        rooms: {type: array, items: {$ref: '#/components/schemas/Room'}}",
    "        next: {type: [string, 'null']}",
    "        can_create: {type: boolean, description: Whether the client may create rooms.}",
    "        free_name: {type: string, description: A random name for a room of the users in `members`.}",
    "    RoomNamePage:",
    "      type: object",
    "      required: [names, next]",
    "      properties:",
    ("        names: {type: array, items: {type: object, required: [name], properties: {name: {type: "
     "string}}}}"),
    "        next: {type: [string, 'null']}",
    NULL,
};

#define LUNCH                                                                                                \
    "{uuid: 019b7a31-08d2-7c55-a1e4-6f03b92c7d18, name: lunch, to: '@lunch', private: false, topic: '', "    \
    "archived: false, members: 1, joined: true}"

static const struct openapi_example examples[] = {
    {"NewRoom", NULL, "{name: lunch}"},
    {"RoomChange", NULL, "{archived: true}"},
    {"Room", NULL, LUNCH},
    {"RoomPage", NULL, "{rooms: [" LUNCH "], next: null, can_create: true}"},
    {"RoomJoinPage", NULL,
     "{joins: [{kind: joined, at: 1796000704364, user: {uuid: 019b7a30-5c1e-7a42-8d3b-2f6e9c0a4b71, "
     "login: alice, name: Alice}}], next: null}"},
    {"RoomNamePage", NULL, "{names: [{name: breakfast}], next: null}"},
    {0},
};

const struct api_section user_rooms_api = {routes, sizeof routes / sizeof *routes, parameters, schemas,
                                           examples};
