#include "jepsen/hosts/relays.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define PATH_SIZE 256
#define LINE_SIZE 1024
#define WAIT_S    60
#define RETRY_MS  300

/* A new cluster refuses relays until it has raised its level of fold rules. */
static int write_token(const struct hosts *h, const struct host *relay, struct error *err)
{
    char line[LINE_SIZE];
    (void)snprintf(line, sizeof(line),
                   "'%s' relays add %s --public http://%s:%d --config '%s/client.conf' >'%s/token'",
                   relay->program, relay->name, relay->address, HOST_PORT_HTTP, h->work,
                   relay->dir);
    time_t end = time(NULL) + WAIT_S;
    while (hosts_run(h, (const char *const[]){"sh", "-c", line, NULL}) != 0) {
        if (time(NULL) >= end) {
            return error_set(err, WEIR_ETIMEOUT, "%s: no token within %d s", relay->name, WAIT_S);
        }
        hosts_pause_ms(RETRY_MS);
        /* Only the answer may have been lost, and a token is shown once. */
        (void)hosts_runf(h, "%s relays revoke %s --config %s/client.conf", relay->program,
                         relay->name, h->work);
    }
    return 0;
}

static int write_config(const struct hosts *h, const struct host *relay, unsigned processes,
                        struct error *err)
{
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%s/relay.conf", relay->dir);
    FILE *f = fopen(path, "we");
    if (f == NULL) {
        return error_set(err, WEIR_EIO, "%s: %s", path, strerror(errno));
    }
    (void)fputs("relay.cluster = ", f);
    for (unsigned i = 0; i < h->founders; i++) {
        (void)fprintf(f, "%shttp://%s:%d", i > 0 ? "," : "", h->at[i].address, HOST_PORT_HTTP);
    }
    (void)fprintf(f, "\nnode.data = %s/data\nlisten.http = %s:%d\nrelay.processes = %u\n",
                  relay->dir, relay->address, HOST_PORT_HTTP, processes);
    int failed = ferror(f);
    failed |= fclose(f);
    return failed != 0 ? error_set(err, WEIR_EIO, "%s: can't be written", path) : 0;
}

int relays_add(struct hosts *h, struct error *err)
{
    int rv = 0;
    for (unsigned i = 0; rv == 0 && i < h->n_relays; i++) {
        rv = write_token(h, &h->relays[i], err);
        /* Every second relay has sibling processes. */
        rv = rv == 0 ? write_config(h, &h->relays[i], 1 + i % 2, err) : rv;
    }
    return rv == 0 ? relays_start(h, err) : rv;
}

int relays_start(struct hosts *h, struct error *err)
{
    int rv = 0;
    for (unsigned i = 0; rv == 0 && i < h->n_relays; i++) {
        (void)host_runs(&h->relays[i]);
        rv = host_start(h, &h->relays[i], err);
    }
    return rv;
}

int relays_command(const struct hosts *h, const char *verb, const struct host *relay,
                   struct error *err)
{
    time_t end = time(NULL) + WAIT_S;
    while (hosts_runf(h, "%s relays %s %s --config %s/client.conf", relay->program, verb,
                      relay->name, h->work) != 0) {
        if (time(NULL) >= end) {
            return error_set(err, WEIR_ETIMEOUT, "%s: no %s within %d s", relay->name, verb,
                             WAIT_S);
        }
        hosts_pause_ms(RETRY_MS);
    }
    return 0;
}
