// Formats the rows of the commands and options as mdoc. See man_page.h.
#include "cli/man_page.h"

#include "base/buf.h"
#include "cli/help.h"
#include "cli/subcommands.h"

#include <ctype.h>
#include <string.h>

#define LINE_MOST  78 // bytes in a line of the page's source
#define NAMED_MOST 10 // The entry of an option names at most this many commands.

// --- text -------------------------------------------------------------------------------------------------

// Options and text in backticks are bold. *literal says whether a backtick is open.
static void put_word(struct buf *out, struct str word, bool *literal) {
    bool option = !*literal && word.len > 2 && word.ptr[0] == '-' && word.ptr[1] == '-';
    size_t bold = option ? strspn(word.ptr, "-abcdefghijklmnopqrstuvwxyz") : 0;
    if (word.ptr[0] == '.' || word.ptr[0] == '\'') buf_append_text(out, "\\&");
    if (option) buf_append_text(out, "\\fB");
    for (size_t i = 0; i < word.len; i++) {
        if (word.ptr[i] == '`') {
            *literal = !*literal;
            buf_append_text(out, *literal ? "\\fB" : "\\fR");
        } else if (word.ptr[i] == '\\') {
            buf_append_text(out, "\\e");
        } else {
            if (word.ptr[i] == '-' && (option || *literal)) buf_append_text(out, "\\");
            buf_append(out, word.ptr + i, 1);
        }
        if (i + 1 == bold) buf_append_text(out, "\\fR");
    }
}

// Appends one line of text. Each sentence starts a line of the source, as mdoc requires.
static void put_sentences(struct buf *out, const char *text) {
    size_t start = out->len;
    bool literal = false;
    while (*text != '\0' && *text != '\n') {
        struct str word = {text, strcspn(text, " \n")};
        size_t before = out->len;
        put_word(out, word, &literal);
        if (out->len - start > LINE_MOST && before > start) {
            out->data[before - 1] = '\n';
            start = before;
        }
        text += word.len + strspn(text + word.len, " ");
        bool ends = *text == '\0' || *text == '\n' || (word.len > 0 && word.ptr[word.len - 1] == '.');
        buf_append_text(out, ends ? "\n" : " ");
        if (ends) start = out->len;
    }
}

// An empty line starts a paragraph. `text` may be NULL.
static void put_text(struct buf *out, const char *text) {
    while (text != NULL && *text != '\0') {
        size_t len = strcspn(text, "\n");
        if (len > 0)
            put_sentences(out, text);
        else
            buf_append_text(out, ".Pp\n");
        text += len + (text[len] == '\n');
    }
}

// Appends a summary as a sentence that starts with the text in `sentence`, and frees that buffer.
static void put_summary(struct buf *out, struct buf *sentence, const char *summary) {
    if (buf_printf(sentence, "%s.%c", summary, 0) == 0) {
        sentence->data[0] = (char)toupper((unsigned char)sentence->data[0]);
        put_sentences(out, sentence->data);
    }
    buf_free(sentence);
}

// --- commands ---------------------------------------------------------------------------------------------

static void put_command(struct buf *out, enum cli_command command, const struct cli_row *sub) {
    const struct cli_row *row = sub ? sub : cli_command(command);
    char name[SUBCOMMAND_NAME_SIZE];
    subcommand_full_name(command, sub, name);
    buf_printf(out, ".It Cm %s", name);
    if (row->words[0]) buf_printf(out, " No \"%s\"", row->words);
    buf_append_text(out, "\n");
    if (cli_is_user_subcommand(command)) {
        buf_printf(out, "A short form of\n.Cm user %s .\n", name);
    } else {
        put_summary(out, &(struct buf){0}, row->does);
        put_text(out, row->more);
        if (row->more && row->manual) buf_append_text(out, ".Pp\n");
        put_text(out, row->manual);
        if (row->example && row->example[0]) {
            buf_append_text(out, ".Bd -literal\n");
            cli_help_example(command, sub, out);
            buf_append_text(out, "\n.Ed\n");
        }
    }
    if (!sub && row->long_form)
        buf_printf(out, "It can also be written as\n.Fl %s\nor\n.Fl %s .\n", row->long_form + 1,
                   row->short_form + 1);
}

static void put_section(struct buf *out, enum cli_section section) {
    buf_printf(out, ".Ss %s\n.Bl -tag -width Ds\n", cli_section_title(section));
    for (unsigned i = 0; i < CLI_course; i++) {
        if ((cli_is_user_subcommand(i) ? CLI_SHORT_FORMS : cli_command(i)->section) != section) continue;
        put_command(out, i, NULL);
        for (const struct cli_row *sub = NULL; (sub = subcommand_next(i, sub));) put_command(out, i, sub);
    }
    buf_append_text(out, ".El\n");
}

// --- options ----------------------------------------------------------------------------------------------

// Writes a start such as "With `post`, `chat`: ". Writes nothing if many commands have the option.
static void name_commands(struct buf *names, enum cli_option option) {
    unsigned count = 0;
    char name[SUBCOMMAND_NAME_SIZE];
    for (unsigned i = 0; i < CLI_course; i++) {
        if (cli_is_user_subcommand(i)) continue;
        const struct cli_row *sub = NULL;
        do {
            if (!subcommand_uses(i, sub, option)) continue;
            subcommand_full_name(i, sub, name);
            buf_printf(names, "%s `%s`", count++ == 0 ? "With" : ",", name);
            if (sub == NULL) break;
        } while ((sub = subcommand_next(i, sub)));
    }
    buf_append_text(names, cli_accepts(CLI_course, option) ? " and without a command: " : ": ");
    if (count > NAMED_MOST) buf_truncate(names, 0);
}

static void put_option(struct buf *out, enum cli_option option) {
    const struct cli_option_row *row = cli_option(option);
    struct buf sentence = {0};
    buf_append_text(out, ".It Fl");
    if (row->short_form) buf_printf(out, " %s%s", row->short_form + 1, row->long_form ? " ," : "");
    if (row->long_form) buf_printf(out, " %s", row->long_form + 1);
    if (row->word) buf_printf(out, " No %s", row->word);
    buf_append_text(out, "\n");
    // The heading of the section covers the options that every stream connection has.
    if (!cli_accepts(CLI_chat, option) || !cli_accepts(CLI_login, option)) name_commands(&sentence, option);
    put_summary(out, &sentence, row->help);
    put_text(out, man_option_details[option]);
}

// Appends the options that belong to exactly these kinds of commands.
static void put_options(struct buf *out, const char *title, bool of_stream, bool of_others) {
    buf_printf(out, ".Ss %s\n.Bl -tag -width Ds\n", title);
    for (unsigned option = 0; option < CLI_OPTION_COUNT; option++) {
        bool stream = false, others = false;
        for (unsigned i = 0; i < CLI_COMMAND_COUNT; i++) {
            stream |= cli_accepts(i, option) && cli_in_stream(i);
            others |= cli_accepts(i, option) && !cli_in_stream(i);
        }
        if (stream == of_stream && others == of_others) put_option(out, option);
    }
    buf_append_text(out, ".El\n");
}

void man_page_reference(struct buf *out) {
    buf_append_text(out, ".Sh COMMANDS\n");
    for (enum cli_section section = CLI_ADMINISTRATION; section < CLI_SECTION_COUNT; section++)
        put_section(out, section);
    buf_append_text(out, ".Ss Without a command\n");
    put_text(out, cli_command(CLI_course)->more);
    buf_append_text(out, ".Sh OPTIONS\n");
    put_options(out, "Options of both kinds of commands", true, true);
    put_options(out, "Options of the API commands", false, true);
    put_options(out, "Options of the stream commands", true, false);
}
