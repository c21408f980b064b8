#include "config/environment.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/text/affix.h"
#include "base/text/strbuf.h"
#include "config/table.h"
#include "config/text.h"

#define PREFIX        "WEIR_"
#define FILE_SUFFIX   "_FILE"
#define VARIABLE_SIZE 80
#define TYPOS_MAX     2
#define MERGED_MAX    (2U << 20)

/* --- Names --- */

static void variable_of(const char *option, const char *suffix, char ret_name[VARIABLE_SIZE])
{
    (void)snprintf(ret_name, VARIABLE_SIZE, PREFIX "%s%s", option, suffix);
    for (char *p = ret_name; *p != '\0'; p++) {
        *p = (char)(*p == '.' ? '_' : toupper((unsigned char)*p));
    }
}

/* NULL: not set, or empty. Compose passes an empty variable for one that its user has not set. */
static const char *value_of(const char *option, const char *suffix)
{
    char name[VARIABLE_SIZE];
    variable_of(option, suffix, name);
    const char *value = getenv(name);
    return value != NULL && value[strspn(value, " \t\r\n")] != '\0' ? value : NULL;
}

static bool is_set(const struct option_spec *spec)
{
    return value_of(spec->name, "") != NULL || value_of(spec->name, FILE_SUFFIX) != NULL;
}

bool config_environment_has(const char *option)
{
    const struct option_spec *spec = option_find(option);
    return spec != NULL && is_set(spec);
}

bool config_environment_is_used(void)
{
    for (size_t i = 0; i < option_table_len; i++) {
        if (is_set(&option_table[i])) {
            return true;
        }
    }
    return false;
}

/* --- Values --- */

/* One variable that is being read. */
struct variable {
    const struct option_spec *spec;
    char name[VARIABLE_SIZE];
    config_line_cb cb;
    void *data;
};

/* Messages show paths, so a key in place of its path must be refused first. */
static bool is_key(const char *value)
{
    static const char *const starts[] = {"-----BEGIN", "sk_live_", "sk_test_",
                                         "rk_live_",   "rk_test_", "whsec_"};
    for (size_t i = 0; i < sizeof(starts) / sizeof(starts[0]); i++) {
        if (str_starts_with(value, starts[i])) {
            return access(value, F_OK) != 0;
        }
    }
    return false;
}

/* A variable has no comments, so a value with " #" needs quotes in a line. */
static int choose_quote(const struct variable *v, const char *value, const char **ret_quote,
                        struct error *err)
{
    *ret_quote = "";
    if (strstr(value, " #") == NULL && strstr(value, "\t#") == NULL) {
        return 0;
    }
    if (v->spec->type == OPTION_SECRET) {
        return error_set(err, WEIR_ECONFIG, "%s: a secret can't contain a # behind a space",
                         v->name);
    }
    bool is_quoted = strchr("\"'", value[0]) != NULL && value[strlen(value) - 1] == value[0];
    if (!is_quoted) {
        *ret_quote = strchr(value, '"') == NULL ? "\"" : "'";
    }
    return 0;
}

static int report_entry(const struct variable *v, const char *value, struct error *err)
{
    char line[CONFIG_LINE_MAX];
    const char *quote = "";
    int rc = choose_quote(v, value, &quote, err);
    if (rc != 0) {
        return rc;
    }
    /* No space behind the =, because the value may begin with a #. */
    if (!str_format(line, sizeof(line), "%s=%s%s%s", v->spec->name, quote, value, quote)) {
        return error_set(err, WEIR_ECONFIG, "%s: the value is too long: %zu bytes", v->name,
                         strlen(value));
    }
    rc = v->cb(v->data, v->name, line, err);
    explicit_bzero(line, sizeof(line));
    return rc;
}

/* Cuts `text` into entries. */
static int report_entries(const struct variable *v, char *text, struct error *err)
{
    bool is_list = option_is_list(v->spec);
    unsigned n_entries = 0;
    if (v->spec->type == OPTION_PATH && is_key(text + strspn(text, " \t\r\n"))) {
        return error_set(err, WEIR_ECONFIG, "%s holds a key; expected the path of its file",
                         v->name);
    }
    for (char *entry; (entry = strsep(&text, is_list ? "\r\n;" : "\r\n")) != NULL;) {
        entry = config_text_trim(entry, false);
        if (entry[0] == '\0' || (is_list && entry[0] == '#')) {
            continue;
        }
        if (n_entries++ > 0 && !is_list) {
            return error_set(err, WEIR_ECONFIG, "%s: the value has several lines; expected one",
                             v->name);
        }
        int rc = report_entry(v, entry, err);
        if (rc != 0) {
            return rc;
        }
    }
    return n_entries > 0 ? 0 : error_set(err, WEIR_ECONFIG, "%s: the value is empty", v->name);
}

static int read_value(const struct variable *v, const char *path, char **ret_text,
                      struct error *err)
{
    struct error why = {0};
    if (config_text_read(path, ret_text, &why) == 0) {
        return 0;
    }
    /* This may be the secret itself. */
    if (path[0] != '/' && access(path, F_OK) != 0) {
        return error_set(err, WEIR_ECONFIG, "%s: no such file; expected the path of a file",
                         v->name);
    }
    return error_set(err, WEIR_ECONFIG, "%s: %s", v->name, why.text);
}

static int report_variable(struct variable *v, struct error *err)
{
    const char *value = value_of(v->spec->name, "");
    const char *path = value_of(v->spec->name, FILE_SUFFIX);
    char *text = NULL;
    int rc = 0;
    if (value == NULL && path == NULL) {
        return 0;
    }
    variable_of(v->spec->name, value != NULL ? "" : FILE_SUFFIX, v->name);
    if (value != NULL && path != NULL) {
        return error_set(err, WEIR_ECONFIG, "%s and %s" FILE_SUFFIX " are both set; expected one",
                         v->name, v->name);
    }
    if (path != NULL && v->spec->type != OPTION_PATH) {
        rc = read_value(v, path, &text, err);
    } else {
        text = strdup(value != NULL ? value : path);
    }
    if (text == NULL) {
        return rc != 0 ? rc : error_set(err, WEIR_ENOMEM, "%s: out of memory", v->name);
    }
    size_t len = strlen(text);
    rc = report_entries(v, text, err);
    explicit_bzero(text, len);
    free(text);
    return rc;
}

int config_environment_each(config_line_cb cb, void *data, struct error *err)
{
    int rc = 0;
    for (size_t i = 0; i < option_table_len && rc == 0; i++) {
        struct variable v = {.spec = &option_table[i], .cb = cb, .data = data};
        rc = report_variable(&v, err);
    }
    return rc;
}

/* --- Warnings --- */

/* The Levenshtein distance, ignoring the case of `a`. `b` is in upper case. */
static size_t count_typos(const char *a, const char *b)
{
    size_t row[VARIABLE_SIZE], len = strlen(b);
    assert(len < VARIABLE_SIZE);
    for (size_t k = 0; k <= len; k++) {
        row[k] = k;
    }
    for (; *a != '\0'; a++) {
        size_t diagonal = row[0]++;
        for (size_t k = 1; k <= len; k++) {
            size_t replaced = diagonal + (toupper((unsigned char)*a) != b[k - 1]);
            size_t skipped = 1 + (row[k] < row[k - 1] ? row[k] : row[k - 1]);
            diagonal = row[k];
            row[k] = replaced < skipped ? replaced : skipped;
        }
    }
    return row[len];
}

/* Kubernetes sets X_SERVICE_HOST, X_SERVICE_PORT, X_PORT and X_PORT_80_TCP for each service X. */
static bool is_foreign(const char *name, const char *value)
{
    if (strstr(name, "_SERVICE_HOST") != NULL || strstr(name, "_SERVICE_PORT") != NULL) {
        return true;
    }
    const char *port = strstr(name, "_PORT_");
    if (port != NULL && isdigit((unsigned char)port[strlen("_PORT_")])) {
        return true;
    }
    /* The last one is an argument of `weir restore`. */
    return str_starts_with(value, "tcp://") || str_starts_with(value, "udp://") ||
           strcmp(name, "WEIR_BACKUP_KEY") == 0;
}

static void warn_of_name(struct config *config, const char *name)
{
    static const char *const suffixes[] = {"", FILE_SUFFIX};
    char known[VARIABLE_SIZE], nearest[VARIABLE_SIZE] = "";
    size_t fewest = TYPOS_MAX + 1;
    bool has_section = false;
    for (size_t i = 0; i < 2 * option_table_len; i++) {
        const char *option = option_table[i / 2].name;
        variable_of(option, suffixes[i % 2], known);
        if (strcmp(name, known) == 0) {
            return;
        }
        size_t typos = count_typos(name, known);
        if (typos < fewest) {
            fewest = typos;
            memcpy(nearest, known, sizeof(nearest));
        }
        size_t section_len = strlen(PREFIX) + strcspn(option, ".") + 1;
        has_section = has_section || strncmp(name, known, section_len) == 0;
    }
    if (nearest[0] != '\0') {
        config_warn(config, "%s is ignored: no such option; expected %s", name, nearest);
    } else if (has_section) {
        config_warn(config, "%s is ignored: no such option", name);
    }
}

static void warn_of_path_as_secret(struct config *config, const struct option_spec *spec)
{
    char name[VARIABLE_SIZE];
    const char *value = spec->type == OPTION_SECRET ? value_of(spec->name, "") : NULL;
    if (value != NULL && value[0] == '/' && access(value, F_OK) == 0) {
        variable_of(spec->name, "", name);
        config_warn(config, "%s names a file, so the path is the secret; expected %s" FILE_SUFFIX,
                    name, name);
    }
}

void config_environment_warn(struct config *config)
{
    for (char **entry = environ; entry != NULL && *entry != NULL; entry++) {
        char name[VARIABLE_SIZE];
        const char *equals = strchr(*entry, '=');
        if (equals == NULL || equals[1] == '\0' ||
            strncasecmp(*entry, PREFIX, strlen(PREFIX)) != 0) {
            continue;
        }
        (void)str_shorten(name, sizeof(name), "%.*s", (int)(equals - *entry), *entry);
        if (!is_foreign(name, equals + 1)) {
            warn_of_name(config, name);
        }
    }
    for (size_t i = 0; i < option_table_len; i++) {
        warn_of_path_as_secret(config, &option_table[i]);
    }
}

/* --- Merging --- */

static int append_line(void *data, const char *variable, char *line, struct error *err)
{
    (void)err;
    bytes_printf(data, "# from %s\n%s\n", variable, line);
    return 0;
}

static bool is_replaced(const char *line)
{
    char name[CONFIG_LINE_MAX];
    (void)snprintf(name, sizeof(name), "%.*s", (int)strcspn(line, "=\n"), line);
    return config_environment_has(config_text_trim(name, true));
}

int config_environment_merge(const char *text, char **ret_text, struct error *err)
{
    struct bytes merged;
    bytes_init(&merged, MERGED_MAX);
    while (*text != '\0') {
        size_t len = strcspn(text, "\n");
        bytes_printf(&merged, "%s%.*s\n", is_replaced(text) ? "# " : "", (int)len, text);
        text += len + (text[len] == '\n');
    }
    int rc = config_environment_each(append_line, &merged, err);
    bytes_put_u8(&merged, 0);
    if (rc == 0 && bytes_error(&merged) != 0) {
        rc = error_set(err, bytes_error(&merged), "configuration: %s",
                       error_name(bytes_error(&merged)));
    }
    if (rc != 0) {
        bytes_close(&merged);
        return rc;
    }
    *ret_text = (char *)merged.data;
    return 0;
}

int config_read_file(const char *path, char **ret_text, struct error *err)
{
    if (strcmp(path, CONFIG_PATH_DEFAULT) == 0 && config_environment_is_used() &&
        access(path, F_OK) != 0 && errno == ENOENT) {
        *ret_text = strdup("");
        return *ret_text != NULL ? 0 : error_set(err, WEIR_ENOMEM, "%s: out of memory", path);
    }
    return config_text_read(path, ret_text, err);
}

int config_read_merged(const char *path, char **ret_text, struct error *err)
{
    char *text = NULL;
    int rc = config_read_file(path, &text, err);
    if (rc == 0) {
        rc = config_environment_merge(text, ret_text, err);
        free(text);
    }
    return rc;
}
