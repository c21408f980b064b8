#include "mutate.h"

#include <fnmatch.h>
#include <glob.h>
#include <string.h>

#include "dice.h"
#include "finding.h"
#include "script.h"
#include "speak/protocol.h"
#include "words.h"

#define STEPS_MAX 12
#define VARIANTS  16
#define CONTEXT   3 /* steps before the variants */

/* Subjects of steps that remove what the other inputs work with. */
static const char *const destructive[] = {
    "DELETE *",
    "*/logout*",
    "*/password*",
    "*/suspension*",
    "*/role*",
    "*/end",
    "*/key",
    "*/cut",
    "PUT */audience*",
    "PUT */trash/*",
    "PUT */bans/*",
    "PUT */settings",
    "POST /api/admin/restore",
    "POST /api/admin/channels/alice",
    "ban",
    "role",
    "*:/ban *",
    "*:/un[mv]*",
    "Delete[TA]*",
    "AlterUser*",
    "AlterClient*",
    "CreateAcls",
    "access_change",
    "cluster_change",
};

static json_t *examples; /* the steps of all stored scripts, in order */

static void add_examples(const char *pattern)
{
    glob_t files;
    if (glob(pattern, 0, NULL, &files) != 0) {
        finding("no file matches %s", pattern);
    }
    for (size_t i = 0; i < files.gl_pathc; i++) {
        json_t *steps = script_load(files.gl_pathv[i]);
        (void)json_array_extend(examples, steps);
        json_decref(steps);
    }
    globfree(&files);
}

void mutate_init(void)
{
    examples = json_array();
    words_load(WEIR_FUZZ_DATA "/words.json");
    add_examples(WEIR_FUZZ_DATA "/accounts");
    add_examples(WEIR_FUZZ_DATA "/contents");
    for (size_t i = 0; i < json_array_size(examples); i++) {
        (void)json_object_del(json_array_get(examples, i), "keep"); /* the site's own variables */
    }
    add_examples(WEIR_FUZZ_CORPUS "/use_*");
    words_learn(examples, WORDS_OF_SCRIPTS);
}

/* --- One step --- */

static void mutate_member(json_t *object, const char *name)
{
    json_t *value = json_object_get(object, name);
    if (value != NULL) {
        (void)json_object_set_new(object, name, mutate_value(value, name));
    }
}

static void add_member(json_t *step, const char *place)
{
    bool is_header = strcmp(place, "headers") == 0;
    json_t *name = is_header && one_in(2) ? words_for("HEADER")
                                          : json_string(any_key(words_looked_for(step, place)));
    const char *text = json_string_value(name);
    if (text == NULL) {
        return;
    }
    if (json_object_get(step, place) == NULL) {
        (void)json_object_set_new(step, place, json_object());
    }
    json_t *object = json_object_get(step, place);
    (void)json_object_set_new(object, text, words_for(text));
    if (!one_in(3)) {
        mutate_member(object, text);
    }
    json_decref(name);
}

/* How the message is sent, rather than what it says. */
static json_t *any_manner(void)
{
    switch (dice(8)) {
    case 0:
        return json_pack("{s:[i, i]}", "damage", (int)any_size(9) - 1, (int)(uint8_t)any_number());
    case 1:
        return json_pack("{s:i}", "times", (int)any_size(one_in(8) ? 10 : 3));
    case 2:
        return json_pack("{s:i}", one_in(2) ? "chunk" : "cut", (int)any_size(6));
    default:
        return words_for("MANNER");
    }
}

static void mutate_content(json_t *step)
{
    const char *const parts[] = {protocol_of(step)->name,
                                 "body",
                                 "body",
                                 "body",
                                 "body",
                                 "body",
                                 "query",
                                 "query",
                                 "query",
                                 "headers",
                                 "headers",
                                 "headers",
                                 "records",
                                 "records",
                                 "frames",
                                 "version",
                                 "client",
                                 "status",
                                 "raw"};
    const char *part = NULL;
    do {
        part = ANY_OF(parts);
    } while (json_object_get(step, part) == NULL);
    mutate_member(step, part);
}

static void mutate_step(json_t *step)
{
    const struct protocol *protocol = protocol_of(step);
    bool is_http = protocol == &protocol_http || protocol == &protocol_http2;
    bool is_log = protocol == &protocol_kafka || protocol == &protocol_log;
    size_t choice = dice(16);
    if (choice == 0 && one_in(4)) {
        (void)json_object_del(step, "as");
    } else if (choice == 0) {
        (void)json_object_set_new(step, "as", words_for(is_log ? "LOG_USER" : "as"));
    } else if (choice <= 2) {
        (void)json_object_update_new(step, any_manner());
    } else if (choice <= 4 && !is_log) {
        add_member(step, is_http && one_in(2) ? "query" : "body");
    } else if (choice <= 8 && (is_http || one_in(8))) {
        add_member(step, "headers");
    } else {
        mutate_content(step);
    }
}

/* --- The script --- */

static void insert_examples(json_t *steps, size_t at)
{
    size_t from = dice(json_array_size(examples));
    for (size_t i = 0, n = 1 + dice(STEPS_MAX / 2); i < n; i++) {
        (void)json_array_insert_new(steps, at + i,
                                    json_deep_copy(json_array_get(examples, from + i)));
    }
}

/* Sends all steps to another port, so that they still share their connections. */
static void move_steps(json_t *steps)
{
    json_t *at = words_for("AT");
    for (size_t i = 0; i < json_array_size(steps); i++) {
        (void)json_object_set(json_array_get(steps, i), "at", at);
    }
    json_decref(at);
}

static void mutate_once(json_t *steps)
{
    size_t at = dice(json_array_size(steps));
    json_t *step = json_array_get(steps, at);
    size_t choice = step != NULL ? dice(24) : 0;
    if (choice <= 3) {
        (void)json_array_insert_new(steps, dice(json_array_size(steps) + 1), protocols_invent());
    } else if (choice == 4) {
        insert_examples(steps, at);
    } else if (choice == 5) {
        (void)json_array_append_new(steps, json_deep_copy(step));
    } else if (choice == 6) {
        move_steps(steps);
    } else if (choice <= 9) {
        (void)json_array_remove(steps, at);
    } else {
        mutate_step(step);
    }
}

static bool is_destructive(json_t *step)
{
    const char *subject = json_string_value(step_subject(step));
    for (size_t i = 0; subject != NULL && i < COUNT(destructive); i++) {
        if (fnmatch(destructive[i], subject, 0) == 0) {
            return strncmp(subject, "GET ", strlen("GET ")) != 0;
        }
    }
    return protocol_of(step) == &protocol_encoder;
}

/* Such steps take a hundred times as long as others. */
static bool is_slow(json_t *step)
{
    return get_number(step, "wait", 0) != 0 || get_number(step, "wait_ms", 0) > 100 ||
           get_number(step, "times", 0) > 30 ||
           strstr(get_text(step, "body", ""), "${picture}") != NULL;
}

static void keep_a_window(json_t *steps)
{
    size_t n = json_array_size(steps);
    for (size_t skipped = n > STEPS_MAX ? dice(n - STEPS_MAX / 2) : 0; skipped > 0; skipped--) {
        (void)json_array_remove(steps, 0);
    }
    while (json_array_remove(steps, STEPS_MAX) == 0) {}
}

static json_t *random_variants(json_t *model)
{
    json_t *variants = json_array();
    for (size_t i = 0, n = is_slow(model) ? 1 : VARIANTS; i < n; i++) {
        json_t *variant = json_deep_copy(model);
        do {
            mutate_step(variant);
        } while (one_in(3));
        (void)json_array_append_new(variants, variant);
    }
    return variants;
}

/* Many variants of one step share the cost of its connection, and of libFuzzer's bookkeeping. */
static void vary_one_step(json_t *steps)
{
    size_t at = dice(json_array_size(steps));
    json_t *model = json_incref(json_array_get(steps, at));
    if (model == NULL || one_in(3)) {
        json_decref(model);
        model = protocols_invent();
        at = 0;
    }
    while (json_array_remove(steps, at) == 0) {}
    while (json_array_size(steps) > CONTEXT) {
        (void)json_array_remove(steps, 0);
    }
    if (json_object_get(model, "at") == NULL && one_in(2)) {
        (void)json_object_set_new(model, "at", words_for("AT"));
    }
    json_t *variants =
        one_in(2) && !is_slow(model) ? mutate_stretch(model) : random_variants(model);
    (void)json_array_extend(steps, variants);
    json_decref(variants);
    json_decref(model);
}

void mutate_script(json_t *steps, bool may_destroy)
{
    bool may_be_slow = one_in(8);
    size_t bytes_left = may_be_slow ? VALUE_BYTES_MAX : VALUE_BYTES_MAX / 6;
    if (one_in(4)) {
        (void)json_array_clear(steps);
        insert_examples(steps, 0);
    }
    keep_a_window(steps);
    if (!one_in(3)) {
        vary_one_step(steps);
    } else {
        for (size_t n = 1 + dice(8); n > 0; n--) {
            mutate_once(steps);
        }
    }
    for (size_t i = json_array_size(steps); i-- > 0;) {
        json_t *step = json_array_get(steps, i);
        (void)json_object_del(step, "expect");
        size_t cost = value_cost(step) * get_up_to(step, "times", 1, SCRIPT_TIMES_MAX);
        if (cost > bytes_left || (!may_destroy && is_destructive(step)) ||
            (!may_be_slow && is_slow(step))) {
            (void)json_array_remove(steps, i);
        } else {
            bytes_left -= cost;
        }
    }
}
