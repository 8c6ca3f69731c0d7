// Recognizes the guests and bots of other chat products. See slack_roles.h.
#include "lists/slack_roles.h"

#include "lists/account_status.h"
#include "lists/record.h"

#include <string.h>

enum slack_role slack_role_of_heading(const char *heading) {
    if (strcmp(heading, "isbot") == 0) return SLACK_BOT;
    bool guest = strcmp(heading, "isrestricted") == 0 || strcmp(heading, "isultrarestricted") == 0;
    return guest ? SLACK_GUEST : SLACK_MEMBER;
}

bool slack_is_slackbot(struct str id) {
    return str_equal_text(id, "USLACKBOT");
}

static bool contains(struct str text, const char *part) {
    return text.len > 0 && memmem(text.ptr, text.len, part, strlen(part)) != NULL;
}

bool slack_is_mattermost_guest(struct str roles) {
    return contains(roles, "system_guest");
}

bool slack_is_mattermost_role(struct str roles) {
    return contains(roles, "system_user") || slack_is_mattermost_guest(roles);
}

static struct str cell_at(const struct str *cells, size_t at) {
    return at == COLUMN_ABSENT ? STR("") : record_trim(cells[at]);
}

enum slack_role slack_role_of_row(const struct column_places *columns, const struct str *cells) {
    if (slack_is_slackbot(cell_at(cells, columns->slack_id)) ||
        cell_at(cells, columns->keycloak.client).len > 0)
        return SLACK_BOT;
    enum slack_role role = account_status_role(cell_at(cells, columns->at[COLUMN_STATUS]));
    if (role == SLACK_MEMBER && (account_status_role(cell_at(cells, columns->role_status)) == SLACK_GUEST ||
                                 account_status_role(cell_at(cells, columns->user_type)) == SLACK_GUEST ||
                                 slack_is_mattermost_guest(cell_at(cells, columns->role_names))))
        role = SLACK_GUEST;
    for (size_t i = 0; i < columns->role_count; i++)
        if (columns->roles[i].is > role && account_status_truth(cell_at(cells, columns->roles[i].at)) == 1)
            role = columns->roles[i].is;
    return role;
}
