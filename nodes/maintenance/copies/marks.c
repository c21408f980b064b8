/* Marks the partitions of which the store may have media, beside that media:
 *
 *   <data>/store/partitions/<number>/    an empty folder
 *
 * A former home that has lost its views learns from them what it has to hand over. */
#include <stdio.h>
#include <stdlib.h>

#include "base/logging.h"
#include "nodes/maintenance/copies/copies_priv.h"

static int note_mark(void *data, const char *name)
{
    struct copies *c = data;
    char *end = NULL;
    unsigned long partition = strtoul(name, &end, 10);
    if (*end == '\0' && partition < CONFIG_PARTITIONS_MAX) {
        c->shares[partition].is_marked = true;
        c->shares[partition].had_its_files = true;
    }
    return 0;
}

int marks_load(struct copies *c, struct error *err)
{
    struct marks *m = &c->marks;
    struct error why = {0};
    (void)snprintf(m->store, sizeof(m->store), "%s/store", c->config->data_dir);
    (void)snprintf(m->folder, sizeof(m->folder), "%s/partitions", m->store);
    int rc = env_dir_list(c->node->env, m->folder, note_mark, c, &why);
    return rc == 0 || rc == WEIR_ENOTFOUND ? 0 : error_set(err, rc, "copies: %s", why.text);
}

static void write_next(struct copies *c);

static void written(struct copies *c, int status)
{
    struct marks *m = &c->marks;
    struct share *s = m->changing;
    m->changing = NULL;
    if (c->stopping) {
        copies_stop_when_done(c);
    } else if (status == 0) {
        s->is_marked = !s->is_marked;
        write_next(c);
    } else if (!m->has_complained) {
        m->has_complained = true;
        log_warn("copies_mark_failed", "path=" LOG_Q " error=" LOG_Q, m->path, error_name(status));
    }
}

/* On an io thread. */
static int make_mark(struct env_call *call)
{
    const struct copies *c = call->data;
    struct env *env = c->node->env;
    int rc = env_dir_make(env, c->marks.path, NULL);
    rc = rc == 0 ? env_dir_sync(env, c->marks.folder, NULL) : rc;
    return rc == 0 ? env_dir_sync(env, c->marks.store, NULL) : rc;
}

static void on_made(struct env_call *call, int status)
{
    written(call->data, status);
}

/* A mark that returns after a power failure only repeats the handover. */
static void on_removed(struct env_io *io, int status)
{
    written(io->data, status);
}

static bool is_outdated(const struct share *s)
{
    return s->is_marked ? s->is_handed_over : s->duty != SHARE_NONE && !s->is_handed_over;
}

static void write_next(struct copies *c)
{
    struct marks *m = &c->marks;
    uint32_t p = 0, n = c->n_shares;
    while (p < n && !is_outdated(&c->shares[p])) {
        p++;
    }
    if (p == n) {
        return;
    }
    m->changing = &c->shares[p];
    (void)snprintf(m->path, sizeof(m->path), "%s/%u", m->folder, p);
    m->call = (struct env_call){.data = c};
    m->removal = (struct env_io){.data = c};
    if (m->changing->is_marked) {
        env_dir_empty_start(c->node->env, m->path, 1, &m->removal, on_removed);
    } else {
        env_call_start(c->node->env, 0, &m->call, make_mark, on_made);
    }
}

void marks_follow(struct copies *c)
{
    if (c->marks.changing == NULL && !c->stopping) {
        write_next(c);
    }
}
