#include "jepsen/hosts/homes.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PATH_SIZE 256
#define LINE_SIZE 1024

int hosts_ask(const struct hosts *h, const char *program, const char *words, json_t **ret_answer)
{
    char path[PATH_SIZE];
    char line[LINE_SIZE];
    (void)snprintf(path, sizeof(path), "%s/answer.%d", h->work, (int)gettid());
    (void)snprintf(line, sizeof(line), "'%s' %s --json --config '%s/client.conf' >'%s'", program,
                   words, h->work, path);
    int status = hosts_run(h, (const char *const[]){"sh", "-c", line, NULL});
    *ret_answer = json_load_file(path, 0, NULL);
    (void)unlink(path);
    return status;
}

static const struct host *host_named(const struct hosts *h, const json_t *name)
{
    for (unsigned i = 0; json_is_string(name) && i < h->n; i++) {
        if (strcmp(h->at[i].name, json_string_value(name)) == 0) {
            return &h->at[i];
        }
    }
    return NULL;
}

static unsigned set_of(const struct hosts *h, const json_t *names)
{
    unsigned set = 0;
    for (size_t i = 0; i < json_array_size(names); i++) {
        const struct host *host = host_named(h, json_array_get(names, i));
        if (host != NULL) {
            set |= 1U << (host - h->at);
        }
    }
    return set;
}

bool hosts_homes_of(const struct hosts *h, const char *program, const char *channel,
                    struct hosts_homes *ret_homes)
{
    char words[PATH_SIZE];
    json_t *answer = NULL;
    (void)snprintf(words, sizeof(words), "cluster homes %s", channel);
    (void)hosts_ask(h, program, words, &answer);
    bool is_known = json_is_array(json_object_get(answer, "serving"));
    if (is_known) {
        *ret_homes = (struct hosts_homes){.serving = set_of(h, json_object_get(answer, "serving")),
                                          .joining = set_of(h, json_object_get(answer, "joining")),
                                          .leaving = set_of(h, json_object_get(answer, "leaving"))};
    }
    json_decref(answer);
    return is_known;
}

unsigned hosts_partitions(const struct hosts *h, const char *program)
{
    json_t *answer = NULL;
    (void)hosts_ask(h, program, "cluster homes", &answer);
    size_t n = json_array_size(json_object_get(answer, "partitions"));
    json_decref(answer);
    return (unsigned)n;
}

const struct host *hosts_controller(const struct hosts *h, const char *program)
{
    const struct host *controller = NULL;
    json_t *answer = NULL;
    (void)hosts_ask(h, program, "cluster status", &answer);
    const json_t *partitions = json_object_get(answer, "partitions");
    for (size_t i = 0; i < json_array_size(partitions); i++) {
        const json_t *partition = json_array_get(partitions, i);
        const char *topic = json_string_value(json_object_get(partition, "topic"));
        if (topic != NULL && strcmp(topic, "meta") == 0) {
            controller = host_named(h, json_object_get(partition, "leader"));
        }
    }
    json_decref(answer);
    return controller;
}
