#include "clients/backup/environment/variables.h"

#include <ctype.h>
#include <fnmatch.h>
#include <string.h>

#include "config/text.h"

#define BLANKS       " \t"
#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

static const char *const known_names[] = {"TARGET",     "OPTIONS", "AWS_*", "WEIR_*",
                                          "SSL_CERT_*", "TMPDIR",  "TZ",    NULL};

static bool matches(const char *pattern, const char *text)
{
    return fnmatch(pattern, text, FNM_CASEFOLD) == 0;
}

static bool matches_any(const char *const *patterns, const char *text)
{
    while (*patterns != NULL && !matches(*patterns, text)) {
        patterns++;
    }
    return *patterns != NULL;
}

static int refuse(const char *path, unsigned line, const char *reason, struct error *err)
{
    return error_set(err, WEIR_ECONFIG, "%.100s:%u: %s", path, line, reason);
}

/* --- Lines --- */

static bool is_comment(const char *line)
{
    line += strspn(line, BLANKS);
    return *line == '#' || *line == ';';
}

/* 0: no line ends here. */
static size_t line_end_size(const char *at)
{
    if (at[0] == '\r' && at[1] == '\n') {
        return 2;
    }
    return at[0] == '\r' || at[0] == '\n';
}

/* Cuts off the next line, joined with those that a last backslash continues it on. */
static char *take_line(char **rest, unsigned *number)
{
    char *line = *rest;
    char *in = line;
    char *out = line;
    const bool may_continue = !is_comment(line);
    while (*in != '\0' && line_end_size(in) == 0) {
        if (may_continue && *in == '\\' && line_end_size(in + 1) > 0) {
            in += 1 + line_end_size(in + 1);
            ++*number;
            continue;
        }
        if (in[0] == '\\' && in[1] == '\\') {
            *out++ = *in++;
        }
        *out++ = *in++;
    }
    *rest = in + line_end_size(in);
    *out = '\0';
    ++*number;
    return config_text_trim(line, false);
}

/* Removes the backslash before each of these characters; NULL: before any. */
static void unescape(char *text, const char *characters)
{
    char *out = text;
    for (const char *in = text; *in != '\0'; in++) {
        if (*in == '\\' && in[1] != '\0' &&
            (characters == NULL || strchr(characters, in[1]) != NULL)) {
            in++;
        }
        *out++ = *in;
    }
    *out = '\0';
}

/* NULL: its quotes don't enclose it. */
static char *take_value(char *text)
{
    const char first = text[strspn(text, BLANKS)];
    char *inner = config_text_unquote(text);
    if (inner != NULL) {
        unescape(inner, first == '"' ? "\"\\$`" : "");
        return config_text_trim(inner, false);
    }
    if (first == '"' || first == '\'') {
        return NULL;
    }
    (void)config_text_comment(text + strspn(text, "#")); /* a secret may begin with # */
    unescape(text, NULL);
    return config_text_trim(text, false);
}

/* Returns why the line is refused, or NULL. */
static const char *take_variable(char *line, struct variable *v)
{
    if (matches("export[ \t]*", line)) {
        line = config_text_trim(line + strlen("export"), false);
    }
    size_t len = strspn(line, NAME_LETTERS);
    char *equals = line + len + strspn(line + len, BLANKS);
    if (len == 0 || *equals != '=') {
        return "expected NAME=VALUE, or a comment that begins with #";
    }
    line[len] = '\0';
    v->name = line;
    v->is_known = matches_any(known_names, line);
    for (size_t i = 0; v->is_known && i < len; i++) {
        line[i] = (char)toupper((unsigned char)line[i]);
    }
    v->is_known |= matches("*_proxy", line); /* libcurl minds their case */
    v->value = take_value(equals + 1);
    if (v->value == NULL) {
        return "the value's quote is not closed at its end";
    }
    if (!v->is_known && matches("--*", v->value)) {
        return "options belong in OPTIONS; check the name";
    }
    return NULL;
}

int variables_parse(const char *path, char *text, struct variables *ret_variables,
                    struct error *err)
{
    struct variables all = {0};
    unsigned number = 1;
    config_text_show(text);
    while (*text != '\0') {
        struct variable v = {.line = number};
        char *line = take_line(&text, &number);
        /* Credentials that are pasted from the file of AWS's tools come with its heading. */
        if (*line == '\0' || is_comment(line) || matches("\\[*]", line)) {
            continue;
        }
        const char *reason = take_variable(line, &v);
        if (reason != NULL) {
            return refuse(path, v.line, reason, err);
        }
        if (all.n == VARIABLES_MAX) {
            return refuse(path, v.line, "there are too many variables", err);
        }
        all.at[all.n++] = v;
    }
    *ret_variables = all;
    return 0;
}

/* --- Variables --- */

const struct variable *variables_find(const struct variables *variables, const char *name)
{
    for (unsigned i = variables->n; i-- > 0;) {
        if (strcmp(variables->at[i].name, name) == 0) {
            return &variables->at[i];
        }
    }
    return NULL;
}

/* Each of these would be a valid name of a folder, but not of the intended one. */
static const char *target_refusal(const char *target)
{
    static const char *const appendages[] = {"*[ \t]--*",  "*[ \t]*=*", "*[ \t];*", "*[ \t]//*",
                                             "*OPTIONS=*", "*AWS_*=*",  "*[;,\"']", NULL};
    if (strpbrk(target, "$`") != NULL && !matches("*$", target) && !matches("*$/*", target)) {
        return "variables and commands in TARGET are not expanded; write it out";
    }
    if (target[0] != '/' && strstr(target, "://") == NULL) {
        return "TARGET must be a full path, https://SERVER/BUCKET/FOLDER or s3://BUCKET/FOLDER";
    }
    if (matches_any(appendages, target)) {
        return "something follows the target; options belong in OPTIONS, and comments begin with #";
    }
    return NULL;
}

int variables_target(const char *path, const struct variables *variables, const char **ret_target,
                     struct error *err)
{
    const struct variable *target = variables_find(variables, "TARGET");
    if (target != NULL) {
        const char *reason = target_refusal(target->value);
        if (reason != NULL) {
            return refuse(path, target->line, reason, err);
        }
        *ret_target = target->value;
        return 0;
    }
    for (const struct variable *v = variables->at; v < variables->at + variables->n; v++) {
        if (!v->is_known || matches("*TARGET*", v->name)) {
            return refuse(path, v->line, "this name is unknown, and no line sets TARGET", err);
        }
        if (matches("AWS_*", v->name)) {
            return refuse(path, v->line, "this is for a bucket, but no line sets TARGET", err);
        }
    }
    *ret_target = NULL;
    return 0;
}

/* Returns the text behind the word. NULL: a quote is open. */
static char *take_word(char *in)
{
    char *out = in;
    char quote = '\0';
    for (; *in != '\0' && (quote != '\0' || strchr(BLANKS, *in) == NULL); in++) {
        if (*in == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*in == '"' || *in == '\'')) {
            quote = *in;
        } else {
            *out++ = *in;
        }
    }
    in += strspn(in, BLANKS);
    *out = '\0';
    return quote == '\0' ? in : NULL;
}

int variables_split(char *options, char *ret_words[VARIABLES_WORDS_MAX])
{
    int n = 0;
    options += strspn(options, BLANKS);
    while (options != NULL && *options != '\0' && n < VARIABLES_WORDS_MAX) {
        ret_words[n++] = options;
        options = take_word(options);
    }
    return options != NULL && *options == '\0' ? n : -1;
}
