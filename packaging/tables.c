// Generates installed files from the same option tables as the programs' --help:
//
//     tables bash|fish|zsh herald|heraldd     prints shell completions
//     tables conf                             prints an example herald.conf
#include "cli/subcommands.h"
#include "daemon/option.h"
#include "wire/known_settings.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define LONGEST 1024

// A command-line option, as the completion scripts need it.
struct typed {
    const char *forms[2]; // "--server", "-s"; NULL if unused
    const char *word;     // name of its value; NULL if it takes none
    const char *help;
    enum cli_option option; // set only for herald
    bool maybe;             // the value is optional
};

struct program {
    const char *name;
    struct typed options[256];
    size_t count;
    bool has_commands;
};

static void add(struct program *program, struct typed typed) {
    if (program->count < sizeof program->options / sizeof *program->options)
        program->options[program->count++] = typed;
}

static void take_herald(struct program *program) {
    *program = (struct program){.name = "herald", .has_commands = true};
    for (int i = 0; i < CLI_OPTION_COUNT; i++) {
        const struct cli_option_row *row = cli_option((enum cli_option)i);
        add(program, (struct typed){.forms = {row->long_form, row->short_form},
                                    .word = row->value == CLI_VALUE_NONE ? NULL : row->word,
                                    .maybe = row->value == CLI_VALUE_MAYBE,
                                    .help = row->help,
                                    .option = (enum cli_option)i});
    }
}

static void take_heraldd(struct program *program) {
    static char names[OPTION_COUNT][OPTION_KEY_SIZE];
    *program = (struct program){.name = "heraldd"};
#define FLAG_TYPED(name, value, meaning, says)                                                               \
    add(program, (struct typed){.forms = {name}, .word = (value), .help = (says)});
    FLAGS(FLAG_TYPED)
#undef FLAG_TYPED
    for (unsigned i = 0; i < OPTION_COUNT; i++) {
        enum option_id id = (enum option_id)i;
        option_flag(id, names[i]);
        add(program, (struct typed){.forms = {names[i]},
                                    .word = option_word(id),
                                    .help = option_of(id)->help,
                                    .maybe = option_is_switch(id)});
    }
}

// --- values -----------------------------------------------------------------------------------------------

static bool names_file(const struct cli_row *row) {
    return strstr(row->words, "PATH") || strstr(row->words, "FILE") || strstr(row->words, "DIR");
}

enum value_form { NONE, FILES, CHOICE, ANY };

static enum value_form value_of(const struct typed *typed) {
    if (!typed->word) return NONE;
    if (strcmp(typed->word, "FILE") == 0 || strcmp(typed->word, "PATH") == 0 ||
        strcmp(typed->word, "DIR") == 0)
        return FILES;
    return strchr(typed->word, '|') ? CHOICE : ANY;
}

// Writes the first word of each alternative to `out`, once. "users | all [WORD...]" gives "users all".
static void choices(const char *words, char out[LONGEST]) {
    size_t len = 0;
    out[0] = '\0';
    for (const char *at = words; at; at = strchr(at, '|') ? strchr(at, '|') + 1 : NULL) {
        while (*at == ' ' || *at == '[') at++;
        size_t size = strspn(at, "abcdefghijklmnopqrstuvwxyz");
        bool ends = !at[size] || strchr(" |]", at[size]);
        bool again = len >= size && size > 0 && strncmp(out + len - size, at, size) == 0;
        if (size == 0 || !ends || again || len + size + 2 > LONGEST) continue;
        len += (size_t)snprintf(out + len, LONGEST - len, "%s%.*s", len > 0 ? " " : "", (int)size, at);
    }
}

// Writes the words that can follow a command to `out`. With `first`, writes the words that can follow that word
// in the name of a subcommand, as "add" follows "token".
static void next_words(int command, const char *first, char out[LONGEST]) {
    size_t len = 0, skip = first ? strlen(first) + 1 : 0;
    const struct cli_row *sub = subcommand_next((enum cli_command)command, NULL);
    choices(sub || first ? "" : cli_command((enum cli_command)command)->words, out);
    for (; sub && len < LONGEST; sub = subcommand_next((enum cli_command)command, sub)) {
        if (first && (strncmp(sub->name, first, skip - 1) != 0 || sub->name[skip - 1] != ' ')) continue;
        struct str word = {sub->name + skip, strcspn(sub->name + skip, " ")};
        if (len > 0 && text_has(out, word)) continue;
        len +=
            (size_t)snprintf(out + len, LONGEST - len, "%s%.*s", len > 0 ? " " : "", (int)word.len, word.ptr);
    }
}

// --- states of the command line ----------------------------------------------------------------------------

// The command that the words before the cursor name, such as "", "admin", "admin token" or "admin token add".
struct state {
    char name[SUBCOMMAND_NAME_SIZE];
    enum cli_command command;
    const struct cli_row *sub; // NULL until the subcommand's name is complete
    char next[LONGEST];        // the words that can follow
};

// Writes the keys of Herald's own settings to `out`.
static void setting_keys(char out[LONGEST]) {
    size_t len = 0;
    for (size_t i = 0; known_setting_at(i) && len < LONGEST; i++)
        len += (size_t)snprintf(out + len, LONGEST - len, "%s%s", i > 0 ? " " : "", known_setting_at(i)->key);
}

static void each_state(const struct program *program,
                       void (*visit)(const struct program *, const struct state *)) {
    for (unsigned i = 0; i < CLI_course; i++) {
        struct state state = {.command = i};
        char first[SUBCOMMAND_NAME_SIZE] = "";
        subcommand_full_name(i, NULL, state.name);
        next_words((int)i, NULL, state.next);
        visit(program, &state);
        while ((state.sub = subcommand_next(i, state.sub))) {
            struct str word = {state.sub->name, strcspn(state.sub->name, " ")};
            if (subcommand_length(state.sub) == 2 && !str_equal_text(word, first)) {
                struct state half = {.command = i};
                (void)str_copy(word, first, sizeof first);
                subcommand_full_name(i, &(struct cli_row){.name = first}, half.name);
                next_words((int)i, first, half.next);
                visit(program, &half);
            }
            subcommand_full_name(i, state.sub, state.name);
            choices(state.sub->words, state.next);
            if (i == CLI_settings && strncmp(state.sub->words, "KEY", 3) == 0) setting_keys(state.next);
            visit(program, &state);
        }
    }
}

static const struct state no_command = {.command = CLI_course};

static bool is_offered(const struct program *program, const struct typed *typed, const struct state *state) {
    const struct cli_row *row = state->sub ? state->sub : cli_command(state->command);
    if (!program->has_commands) return true;
    // A command may accept --yes although it asks no question.
    if (typed->option == CLI_OPTION_yes) return text_has(row->options, STR("--yes"));
    return subcommand_uses(state->command, state->sub, typed->option);
}

static bool takes_files(const struct state *state) {
    return names_file(state->sub ? state->sub : cli_command(state->command));
}

// Returns true if an earlier option, which belongs to other commands, is also spelled `text`.
static bool is_again(const struct program *program, const struct typed *typed, const char *text) {
    for (const struct typed *each = program->options; each < typed; each++)
        for (int form = 0; form < 2; form++)
            if (each->forms[form] && strcmp(each->forms[form], text) == 0) return true;
    return false;
}

// Prints the options with this kind of value as a pattern for `case`. `maybe` includes those whose value is optional.
static void option_patterns(const struct program *program, enum value_form value, bool maybe,
                            const char *separator) {
    const char *before = "";
    for (size_t i = 0; i < program->count; i++) {
        const struct typed *typed = &program->options[i];
        if (value_of(typed) != value || (typed->maybe && !maybe)) continue;
        for (int form = 0; form < 2; form++) {
            if (!typed->forms[form] || is_again(program, typed, typed->forms[form])) continue;
            printf("%s%s", before, typed->forms[form]);
            before = separator;
        }
    }
}

// Prints each spelling of the state's command in quotes.
static void print_spellings(const struct state *state, char separator) {
    const char *command = state->sub ? cli_command(state->command)->name : NULL;
    char other[SUBCOMMAND_NAME_SIZE];
    printf("'%s'", state->name);
    if (command && subcommand_synonym(state->command, state->sub, other))
        printf("%c'%s %s'", separator, command, other);
    if (command && subcommand_abbreviation(state->command, state->sub, other))
        printf("%c'%s %s'", separator, command, other);
}

static void print_transition(const struct program *program, const struct state *state) {
    (void)program;
    printf("            ");
    print_spellings(state, '|');
    printf(") command='%s' ;;\n", state->name);
}

// Prints a loop over `words` that sets $command to the name of a state. It skips the values of options, which
// bash splits at "=" and ":".
static void print_state_search(const struct program *program, const char *words) {
    printf("    local command= word previous=\n    for word in %s; do\n        case $previous in\n           "
           " '='|:|",
           words);
    option_patterns(program, FILES, true, "|");
    printf("|");
    option_patterns(program, ANY, true, "|");
    printf(") previous=$word; continue ;;\n        esac\n        previous=$word\n        case "
           "\"${command:+$command }$word\" in\n");
    each_state(program, print_transition);
    printf("        esac\n    done\n");
}

// --- bash -------------------------------------------------------------------------------------------------

static void bash_words(const struct program *program, const struct state *state) {
    for (size_t i = 0; i < program->count; i++)
        for (int form = 0; form < 2; form++)
            if (program->options[i].forms[form] && is_offered(program, &program->options[i], state))
                printf(" %s", program->options[i].forms[form]);
}

static void bash_state(const struct program *program, const struct state *state) {
    printf("        '%s') words='%s' options='", state->name, state->next);
    bash_words(program, state);
    printf("' ;;\n");
}

static void bash(const struct program *program) {
    char words[LONGEST];
    printf("# bash completion for %s (generated file)\n"
           "_%s() {\n"
           "    local cur=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD-1]} words= options=\n",
           program->name, program->name);
    printf("    case $before in\n");
    for (size_t i = 0; i < program->count; i++) {
        const struct typed *typed = &program->options[i];
        if (value_of(typed) != CHOICE) continue;
        choices(typed->word, words);
        printf("        %s) COMPREPLY=($(compgen -W '%s' -- \"$cur\")); return ;;\n", typed->forms[0], words);
    }
    printf("        ");
    option_patterns(program, FILES, false, "|");
    printf(") compopt -o filenames; COMPREPLY=($(compgen -f -- \"$cur\")); return ;;\n");
    printf("        ");
    option_patterns(program, ANY, false, "|");
    printf(") COMPREPLY=(); return ;;\n    esac\n");
    if (program->has_commands) {
        print_state_search(program, "\"${COMP_WORDS[@]:1:COMP_CWORD-1}\"");
        printf("    case $command in\n        '') words='help");
        for (unsigned i = 0; i < CLI_course; i++) printf(" %s", cli_command(i)->name);
        printf("' options='");
        bash_words(program, &no_command);
        printf("' ;;\n");
        each_state(program, bash_state);
        printf("    esac\n    [[ $cur == -* ]] && words=$options\n");
    } else {
        printf("    words='");
        bash_words(program, &no_command);
        printf("'\n");
    }
    printf("    COMPREPLY=($(compgen -W \"$words\" -- \"$cur\"))\n}\ncomplete -o bashdefault -o default -F "
           "_%s %s\n",
           program->name, program->name);
}

// --- fish -------------------------------------------------------------------------------------------------

static void quoted(const char *text, const char *escaped) {
    for (; *text; text++) printf(strchr(escaped, *text) ? "\\%c" : "%c", *text);
}

static void fish_transition(const struct program *program, const struct state *state) {
    (void)program;
    printf("            case ");
    print_spellings(state, ' ');
    printf("; set command '%s'\n", state->name);
}

// Prints the equivalent of print_state_search, as a condition. Fish evaluates each distinct condition once.
static void fish_state_search(const struct program *program) {
    printf("function __herald_in\n    set -l command\n    set -l previous ''\n"
           "    for word in (commandline -opc)[2..]\n        if contains -- $previous ");
    option_patterns(program, FILES, true, " ");
    printf(" ");
    option_patterns(program, ANY, true, " ");
    printf("\n            set previous $word\n            continue\n        end\n        set previous $word\n"
           "        set -l longer $command $word\n        switch \"$longer\"\n");
    each_state(program, fish_transition);
    printf("        end\n    end\n    test \"$command\" = \"$argv\"\nend\n");
}

static void fish_option(const struct program *program, const struct typed *typed, const struct state *state) {
    char words[LONGEST];
    printf("complete -c %s", program->name);
    if (program->has_commands) printf(" -n '__herald_in %s'", state->name);
    for (int form = 0; form < 2; form++) {
        const char *text = typed->forms[form];
        if (!text) continue;
        size_t dashes = strspn(text, "-");
        printf(" -%c %s", dashes == 2 ? 'l' : text[2] ? 'o' : 's', text + dashes);
    }
    if (typed->help) {
        printf(" -d '");
        quoted(typed->help, "'\\");
        printf("'");
    }
    if (value_of(typed) == FILES) printf(" -rF");
    if (value_of(typed) == ANY) printf(typed->maybe ? " -f" : " -x");
    if (value_of(typed) == CHOICE) {
        choices(typed->word, words);
        printf(" -xa '%s'", words);
    }
    printf("\n");
}

static void fish_state(const struct program *program, const struct state *state) {
    if (state->next[0]) printf("complete -c herald -n '__herald_in %s' -a '%s'\n", state->name, state->next);
    if (takes_files(state)) printf("complete -c herald -n '__herald_in %s' -F\n", state->name);
    for (size_t i = 0; i < program->count; i++)
        if (is_offered(program, &program->options[i], state))
            fish_option(program, &program->options[i], state);
}

static void fish(const struct program *program) {
    printf("# fish completion for %s (generated file)\ncomplete -c %s -f\n", program->name, program->name);
    fish_state(program, &no_command);
    if (!program->has_commands) return;
    fish_state_search(program);
    printf("complete -c herald -n '__herald_in ' -a help -d 'show the help of a command'\n");
    for (unsigned i = 0; i < CLI_course; i++) {
        printf("complete -c herald -n '__herald_in ' -a %s -d '", cli_command(i)->name);
        quoted(cli_command(i)->does, "'\\");
        printf("'\n");
    }
    each_state(program, fish_state);
}

// --- zsh --------------------------------------------------------------------------------------------------

static void zsh_quoted(const char *text) {
    for (; *text; text++) printf(*text == '\'' ? "'\\''" : strchr("[]:\\", *text) ? "\\%c" : "%c", *text);
}

static void zsh_options(const struct program *program, const struct state *state) {
    char words[LONGEST];
    for (size_t i = 0; i < program->count; i++) {
        const struct typed *typed = &program->options[i];
        for (int form = 0; form < 2 && is_offered(program, typed, state); form++) {
            if (!typed->forms[form]) continue;
            printf(" \\\n            '*%s[", typed->forms[form]);
            zsh_quoted(typed->help ? typed->help : "");
            printf("]");
            choices(typed->word ? typed->word : "", words);
            if (value_of(typed) == FILES) printf(":file:_files");
            if (value_of(typed) == ANY) printf("%s:value: ", typed->maybe ? ":" : "");
            if (value_of(typed) == CHOICE) printf(":value:(%s)", words);
            printf("'");
        }
    }
}

static void zsh_state(const struct program *program, const struct state *state) {
    printf("    '%s')\n        _arguments ", state->name);
    if (state->next[0])
        printf("'*:argument:(%s)'", state->next);
    else
        printf(takes_files(state) ? "'*:file:_files'" : "'*: :'");
    zsh_options(program, state);
    printf(" ;;\n");
}

static void zsh(const struct program *program) {
    printf("#compdef %s\n# zsh completion for %s (generated file)\n", program->name, program->name);
    if (!program->has_commands) {
        printf("_arguments");
        zsh_options(program, &no_command);
        printf("\n");
        return;
    }
    printf("local -a summaries=(\n    'help:show the help of a command'\n");
    for (int i = 0; i < CLI_course; i++) {
        printf("    '%s:", cli_command((enum cli_command)i)->name);
        zsh_quoted(cli_command((enum cli_command)i)->does);
        printf("'\n");
    }
    printf(")\n");
    print_state_search(program, "\"${(@)words[2,CURRENT-1]}\"");
    printf("case $command in\n");
    each_state(program, zsh_state);
    printf("    *)\n        _arguments '*:command:{_describe command summaries}'");
    zsh_options(program, &no_command);
    printf(" ;;\nesac\n");
}

// --- herald.conf ------------------------------------------------------------------------------------------

static void conf(void) {
    printf("# The options of heraldd and their defaults. To set an option, remove the # before its key, or "
           "append a line.\n"
           "# See herald.conf(5) for details. To validate this file, run: heraldd -c FILE --check\n");
    for (unsigned section = 0; section < SECTION_COUNT; section++) {
        printf("\n### %s\n\n", section_title((enum option_section)section));
        for (unsigned i = 0; i < OPTION_COUNT; i++) {
            const struct option *option = option_of((enum option_id)i);
            if (option->section != section) continue;
            bool told = option->value && option->value[0];
            printf("# %s\n#%s =%s%s\n", option->help, option->key, told ? " " : "",
                   told ? option->value : "");
        }
    }
}

int main(int argc, char **argv) {
    static struct program program;
    if (argc == 2 && strcmp(argv[1], "conf") == 0) {
        conf();
        return 0;
    }
    if (argc != 3) return 2;
    (strcmp(argv[2], "heraldd") == 0 ? take_heraldd : take_herald)(&program);
    (strcmp(argv[1], "bash") == 0 ? bash : strcmp(argv[1], "fish") == 0 ? fish : zsh)(&program);
    return 0;
}
