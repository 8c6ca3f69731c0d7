// Finds languages and translations. See languages.h.
#include "languages/languages.h"

#include "store/store.h"

const struct language *language_find(struct str value) {
    while (value.len > 0 && (unsigned char)value.ptr[value.len - 1] <= ' ') value.len--;
    for (const struct language *language = languages; language->tag != NULL; language++)
        if (str_equal_text(value, language->tag)) return language;
    return NULL;
}

static struct str primary_subtag(struct str tag) {
    size_t len = 0;
    while (len < tag.len && tag.ptr[len] != '-') len++;
    return (struct str){tag.ptr, len};
}

const struct language *language_match(struct str tag) {
    const struct language *related = NULL;
    for (const struct language *language = languages; language->tag != NULL; language++) {
        struct str own = str_of(language->tag);
        if (str_equal_caseless(tag, own)) return language;
        if (related == NULL && str_equal_caseless(primary_subtag(tag), primary_subtag(own)))
            related = language;
    }
    return related;
}

const struct language *language_of_site(struct store *store) {
    struct setting setting;
    struct buf value = {0};
    bool is_set = store_setting(store, LANGUAGE_SETTING, &setting, &value, NULL) == 1;
    const struct language *language = is_set ? language_find(buf_str(&value)) : NULL;
    buf_free(&value);
    return language != NULL ? language : LANGUAGE_ENGLISH;
}

const char *language_text(const struct language *language, const char *english) {
    for (const struct translation *row = language->translations; row->english != NULL; row++)
        if (strcmp(row->english, english) == 0) return row->text;
    return english;
}

const struct language *language_of_text(const struct language *language, const char *english) {
    return language_text(language, english) != english ? language : LANGUAGE_ENGLISH;
}

// Returns the placeholder at the start of `text`, or NULL.
static const struct placeholder *placeholder_at(const char *text, const struct placeholder *values) {
    if (text[0] != '{' || values == NULL) return NULL;
    struct str name = {text + 1, strcspn(text + 1, "}")};
    for (; values->name != NULL && name.ptr[name.len] == '}'; values++)
        if (str_equal_text(name, values->name)) return values;
    return NULL;
}

int language_format(struct buf *out, const struct language *language, const char *english,
                    const struct placeholder *values, int (*append)(struct buf *out, struct str value)) {
    for (const char *at = language_text(language, english); *at != '\0';) {
        const struct placeholder *found = placeholder_at(at, values);
        if ((found != NULL ? append(out, found->value) : buf_append(out, at, 1)) != 0) return -1;
        at += found != NULL ? strlen(found->name) + strlen("{}") : 1;
    }
    return 0;
}
