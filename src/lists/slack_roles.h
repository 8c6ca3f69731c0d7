// Recognizes the guests and bots in Slack's member list (CSV) and in its users.json, the guests in the exports of
// Mattermost and Microsoft Entra ID, and Keycloak's service accounts, which count as bots.
#pragma once

#include "lists/columns.h"

// Returns the role that a true value in this column gives. `heading` is in lower case, without punctuation.
enum slack_role slack_role_of_heading(const char *heading);
// Returns the field of --columns that ignores the columns of this role.
static inline enum column slack_role_column(enum slack_role role) {
    return role == SLACK_GUEST ? COLUMN_GUEST : COLUMN_STATUS;
}
// Returns true for the ID of Slackbot, which Slack does not mark as a bot.
bool slack_is_slackbot(struct str id);
// Returns true for a list of Mattermost's roles, such as "system_admin system_user".
bool slack_is_mattermost_role(struct str roles);
bool slack_is_mattermost_guest(struct str roles);
enum slack_role slack_role_of_row(const struct column_places *columns, const struct str *cells);
