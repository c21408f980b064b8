#include "script.h"

#include <stdlib.h>
#include <string.h>

#include "finding.h"
#include "speak/protocol.h"
#include "words.h"
#include "world/world.h"

#define STRICT_TRIES    60
#define STRICT_PAUSE_MS 250
#define STRICT_WAIT_MS  10000
#define SHOWN_MAX       400

struct bytes read_file(const char *path)
{
    struct bytes content = value_buffer();
    char piece[4096];
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        finding("can't read %s", path);
    }
    for (size_t n; (n = fread(piece, 1, sizeof(piece), file)) > 0;) {
        bytes_put(&content, piece, n);
    }
    (void)fclose(file);
    return content;
}

static json_t *parse(const char *text, size_t size, bool is_strict)
{
    json_t *steps = json_array();
    for (size_t at = 0, n = 0; at < size; at += n + 1) {
        const char *line = text + at, *end = memchr(line, '\n', size - at);
        n = end != NULL ? (size_t)(end - line) : size - at;
        json_t *step = json_loadb(line, n, 0, NULL);
        if (protocol_of(step) != NULL) {
            (void)json_array_append(steps, step);
        } else if (is_strict && n > 0 && line[0] != '#') {
            finding("this is no step: %.*s", (int)n, line);
        }
        json_decref(step);
    }
    return steps;
}

json_t *script_parse(const uint8_t *data, size_t size)
{
    return parse((const char *)data, size, false);
}

json_t *script_load(const char *path)
{
    struct bytes text = read_file(path);
    json_t *steps = parse((const char *)text.data, text.len, true);
    bytes_close(&text);
    return steps;
}

/* --- Answers --- */

/* The first member of that name, at any depth. */
static json_t *find_member(json_t *value, const char *wanted)
{
    json_t *found = json_object_get(value, wanted), *member = NULL;
    const char *name = NULL;
    json_object_foreach(value, name, member)
    {
        found = found != NULL ? found : find_member(member, wanted);
    }
    for (size_t i = 0; found == NULL && i < json_array_size(value); i++) {
        found = find_member(json_array_get(value, i), wanted);
    }
    return found;
}

/* The word that follows `before` in the answer's text. */
static json_t *find_word(const char *text, const char *before)
{
    const char *at = strstr(text, before);
    if (at == NULL) {
        return NULL;
    }
    at += strlen(before);
    return value_of_bytes(at, strcspn(at, "\\\"&;,> "));
}

/* False: the answer lacks something that the step wants to keep. */
static bool keep(json_t *step, json_t *answer, const char *text)
{
    json_t *wishes = json_object_get(step, "keep"), *wish = NULL;
    const char *variable = NULL;
    bool has_all = true;
    json_object_foreach(wishes, variable, wish)
    {
        const char *name = json_is_string(wish) ? json_string_value(wish) : variable;
        json_t *value = strpbrk(name, "=/:") != NULL ? find_word(text, name)
                                                     : json_incref(find_member(answer, name));
        variable_set(variable, value);
        has_all &= value != NULL;
    }
    return has_all;
}

static void show(const char *label, json_t *value)
{
    struct bytes text = value_buffer();
    value_put_json(&text, value);
    bytes_put_u8(&text, 0);
    (void)fprintf(stderr, "%s %.*s\n", label, SHOWN_MAX, (const char *)text.data);
    bytes_close(&text);
}

static bool is_as_expected(json_t *step, json_t *answer)
{
    const char *expected = get_text(step, "expect", protocol_of(step)->success);
    struct bytes text = value_buffer();
    value_put_json(&text, answer);
    bytes_put_u8(&text, 0);
    bool is_good = bytes_error(&text) == 0 && keep(step, answer, (const char *)text.data) &&
                   (expected == NULL || strstr((const char *)text.data, expected) != NULL);
    bytes_close(&text);
    return is_good;
}

/* --- Running --- */

/* After such a header, the next bytes may not be read as the next request. */
static bool sets_framing(json_t *step)
{
    char *headers = json_dumps(json_object_get(step, "headers"), 0);
    static const char *const signs[] = {
        "content-length", "transfer-encoding", "upgrade", "expect", "\\n", "\\r"};
    bool does = false;
    for (size_t i = 0; headers != NULL && i < sizeof(signs) / sizeof(signs[0]); i++) {
        does |= strcasestr(headers, signs[i]) != NULL;
    }
    free(headers);
    return does;
}

static json_t *exchange(const struct protocol *protocol, json_t *step, uint64_t wait_ms)
{
    if (protocol->act != NULL) {
        return protocol->act(step);
    }
    struct client *c = client_for(protocol, step);
    uint64_t times = get_up_to(step, "times", 1, SCRIPT_TIMES_MAX);
    for (uint64_t i = 0; i < times && c->out.len < VALUE_BYTES_MAX; i++) {
        protocol->put(c, step);
    }
    client_distort(c, step);
    json_t *answer = client_exchange(c, get_up_to(step, "wait_ms", wait_ms, STRICT_WAIT_MS));
    if (protocol->check != NULL && answer != NULL) {
        protocol->check(c, step, answer);
    }
    c->is_distorted |= answer == NULL || times != 1 || sets_framing(step);
    if (get_flag(step, "close")) {
        client_close(c);
    }
    return answer;
}

static bool run_step(json_t *form, bool is_strict, bool is_shown)
{
    const struct protocol *protocol = protocol_of(form);
    variable_set("now_s", json_integer(env_wall_ms(world_env(WORLD_CLIENT)) / 1000));
    json_t *step = value_expand(form);
    words_watch(form);
    json_t *answer = exchange(protocol, step, is_strict ? STRICT_WAIT_MS : protocol->wait_ms);
    words_watch(NULL);
    words_learn(answer, WORDS_OF_ANSWERS);
    bool is_good = is_as_expected(form, answer);
    if (is_shown || getenv("WEIR_FUZZ_SHOW") != NULL) {
        show(">", form);
        show(is_good ? "<" : "<!", answer);
    }
    json_decref(answer);
    json_decref(step);
    programs_check();
    return is_good;
}

bool script_run(json_t *steps, uint64_t turn_ms_max)
{
    bool is_quick = true;
    (void)world_take_longest_turn_ms();
    for (size_t i = 0; i < json_array_size(steps); i++) {
        (void)run_step(json_array_get(steps, i), false, false);
        if (i + 1 == json_array_size(steps)) {
            clients_hang_up();
        }
        uint64_t turn_ms = world_take_longest_turn_ms();
        if (turn_ms_max > 0 && turn_ms > turn_ms_max) {
            (void)fprintf(stderr, "slow turn of %u ms", (unsigned)turn_ms);
            show(":", json_array_get(steps, i));
            is_quick = false;
        }
    }
    return is_quick;
}

void script_run_strictly(const char *path)
{
    json_t *steps = script_load(path);
    for (size_t i = 0; i < json_array_size(steps); i++) {
        for (unsigned n = 1; !run_step(json_array_get(steps, i), true, n == STRICT_TRIES); n++) {
            if (n == STRICT_TRIES) {
                finding("that step of %s fails", path);
            }
            (void)world_run(STRICT_PAUSE_MS, NULL, NULL);
        }
    }
    json_decref(steps);
    clients_hang_up();
}
