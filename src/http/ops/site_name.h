// The name of the site, which pages and e-mails show.
#pragma once

#include "store/store.h"

#define SITE_NAME_MAX 256u // bytes

// Copies the first line of the setting herald.name. Returns false if that is unset, empty, too long or not UTF-8.
bool site_name_read(struct store *store, char name[SITE_NAME_MAX + 1]);
