// The functions behind the rows of `herald user` and its short forms (user.c).
#pragma once

#include "cli/args.h"

// account.c
enum exits account_add(struct args *args);
enum exits account_create(struct args *args);
enum exits account_lookup(struct args *args);
enum exits account_reverse_lookup(struct args *args);
enum exits account_list(struct args *args);
enum exits account_modify(struct args *args);
enum exits account_delete(struct args *args);
enum exits account_link(struct args *args);

enum exits user_token_run(struct args *args);       // user_token.c
enum exits user_erase_run(struct args *args);       // user_erase.c
enum exits user_data_export_run(struct args *args); // user_data_export.c
enum exits export_run(struct args *args);           // export.c
enum exits import_run(struct args *args);           // ../import/file.c
