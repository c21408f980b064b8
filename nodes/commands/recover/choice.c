/* Which partitions `weir cluster recover --partition` writes again. */
#include <stdio.h>
#include <string.h>

#include "clients/log/topic_name.h"
#include "nodes/commands/recover/recover.h"

#define WHOLE_HELP "run `weir cluster recover` without --partition"

struct survivor_partition *recover_find(const struct survivors *s, const char *topic,
                                        uint32_t partition)
{
    for (size_t i = 0; i < s->n_partitions; i++) {
        if (s->partitions[i].partition == partition && strcmp(s->partitions[i].topic, topic) == 0) {
            return &s->partitions[i];
        }
    }
    return NULL;
}

enum view_topic recover_view_of(const struct survivor_partition *p)
{
    return p->number == 0 ? view_topic_named(p->topic) : VIEW_TOPICS;
}

/* --- By name --- */

static int choose(const struct survivors *s, const char *name, struct error *err)
{
    for (size_t i = 0; i < s->n_partitions; i++) {
        struct survivor_partition *p = &s->partitions[i];
        char own[WEIR_TOPIC_NAME_SIZE + 16];
        (void)snprintf(own, sizeof(own), "%s-%u", p->topic, p->partition);
        if (strcmp(own, name) == 0) {
            p->is_untouched = false;
            return 0;
        }
    }
    if (strcmp(name, CONFIG_TOPIC_META "-0") == 0) {
        return error_set(err, WEIR_ECONFIG, "%s describes the whole cluster; " WHOLE_HELP, name);
    }
    return error_set(err, WEIR_EINVAL,
                     "--partition %.100s: there is no such partition; expected TOPIC-NUMBER, as in "
                     "`weir cluster status`",
                     name);
}

static bool has_other_log_node(const struct survivors *s)
{
    for (unsigned i = 0; i < s->n_members; i++) {
        if (!s->members[i].no_log && s->members[i].id != config_self(s->config)->id) {
            return true;
        }
    }
    return false;
}

int recover_choose_named(const struct recovery *r, struct error *err)
{
    const struct survivors *s = r->survivors;
    if (r->n_names == 0) {
        return 0;
    }
    if (s->cluster.id == 0) {
        return error_set(err, WEIR_ECONFIG, "the topic meta is lost too; " WHOLE_HELP);
    }
    if (has_other_log_node(s)) {
        return error_set(err, WEIR_ECONFIG,
                         "other nodes have the log too, and repair it when they run; if their "
                         "disks are lost, " WHOLE_HELP);
    }
    for (size_t i = 0; i < s->n_partitions; i++) {
        s->partitions[i].is_untouched = true;
    }
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < r->n_names; i++) {
        rc = choose(s, r->names[i], err);
    }
    return rc;
}

/* --- Dependents --- */

/* The copy ends its open transactions, and their coordinators and other partitions must agree. */
static bool takes_part_in_transactions(const struct recovery *r, const struct survivor_partition *p)
{
    const struct transaction_scan *scan = remains_scan(r->transactions, p);
    return strcmp(p->topic, CONFIG_TOPIC_GROUPS) == 0 || scan->open.n > 0 || scan->n_orphans > 0;
}

static void choose_transactions(const struct recovery *r)
{
    const struct survivors *s = r->survivors;
    bool ends_any = false;
    for (size_t i = 0; i < s->n_partitions; i++) {
        const struct survivor_partition *p = &s->partitions[i];
        ends_any |= !p->is_untouched && takes_part_in_transactions(r, p);
    }
    for (size_t i = 0; ends_any && i < s->n_partitions; i++) {
        s->partitions[i].is_untouched &= !takes_part_in_transactions(r, &s->partitions[i]);
    }
}

void recover_choose_dependents(const struct recovery *r)
{
    const struct survivors *s = r->survivors;
    choose_transactions(r);
    for (size_t i = 0; i < s->n_partitions; i++) {
        struct survivor_partition *chunks = recover_chunks_of(s, &s->partitions[i]);
        if (chunks != NULL) {
            chunks->is_untouched = false;
            recover_find(s, SNAPSHOT_TOPIC, SNAPSHOT_CATALOG)->is_untouched = false;
        }
    }
}
