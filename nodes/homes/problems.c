#include "nodes/homes/problems.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "clients/log/link.h"
#include "proto/homes.pb-c.h"

const char *problem_kind_name(enum problem_kind kind)
{
    static const char *const names[PROBLEM_KINDS] = {
        [PROBLEM_COPIES] = "copies", [PROBLEM_DAMAGE] = "damage",     [PROBLEM_DISK] = "disk",
        [PROBLEM_FOLD] = "fold",     [PROBLEM_LINK] = "link",         [PROBLEM_PROCESS] = "process",
        [PROBLEM_PROXY] = "proxy",   [PROBLEM_RECOVERY] = "recovery", [PROBLEM_SPEECH] = "speech"};
    return names[kind];
}

static void add(struct problems *list, const struct problem *problem)
{
    unsigned n_of_kind = 0;
    for (unsigned i = 0; i < list->n; i++) {
        n_of_kind += list->at[i].kind == problem->kind;
    }
    if (n_of_kind < PROBLEMS_OF_KIND_MAX) {
        assert(list->n < PROBLEMS_MAX);
        list->at[list->n++] = *problem;
    }
}

void problems_add_disk(struct problems *list, const char *disk, int64_t delay_ms, bool is_frozen)
{
    struct problem p = {.kind = PROBLEM_DISK, .is_failure = is_frozen};
    (void)str_shorten(p.subject, sizeof(p.subject), "%s", disk);
    (void)str_shorten(p.text, sizeof(p.text),
                      "the %s disk is %s %.1f s; check the disk, and what else uses it", disk,
                      is_frozen ? "frozen: an fsync has waited for" : "slow: writes wait for up to",
                      (double)delay_ms / 1000);
    add(list, &p);
}

void problems_add_recovery(struct problems *list, const char *disk)
{
    struct problem p = {.kind = PROBLEM_RECOVERY};
    (void)str_shorten(p.subject, sizeof(p.subject), "%s", disk);
    (void)str_shorten(p.text, sizeof(p.text),
                      "the %s disk was slow recently, so other nodes lead its partitions if they "
                      "can; it gets leaders again after five healthy minutes",
                      disk);
    add(list, &p);
}

void problems_add_copies(struct problems *list, int64_t n_files)
{
    struct problem p = {.kind = PROBLEM_COPIES, .subject = "media"};
    (void)str_shorten(p.text, sizeof(p.text),
                      "%" PRId64 " of its video files have fewer copies than media.replicas; start "
                      "the homes that are down, or replace them",
                      n_files);
    add(list, &p);
}

void problems_add_damage(struct problems *list, const char *files, int64_t n_found)
{
    struct problem p = {.kind = PROBLEM_DAMAGE};
    (void)str_shorten(p.subject, sizeof(p.subject), "%s", files);
    (void)str_shorten(p.text, sizeof(p.text),
                      "it has found damaged %s files since its start (%" PRId64
                      " in all); the disk is probably failing, so check it and make a backup",
                      files, n_found);
    add(list, &p);
}

void problems_add_lost_records(struct problems *list, const char *text)
{
    struct problem p = {.kind = PROBLEM_DAMAGE, .is_failure = true, .subject = "records"};
    (void)str_shorten(p.text, sizeof(p.text), "%s", text);
    add(list, &p);
}

void problems_add_bucket_damage(struct problems *list, int64_t n_found, int64_t n_lost)
{
    struct problem p = {.kind = PROBLEM_DAMAGE, .subject = "bucket"};
    (void)str_shorten(
        p.text, sizeof(p.text),
        "it has found wrong or missing objects in the bucket since its start (%" PRId64
        " in all, %" PRId64 " without another copy); the log event "
        "bucket_object_lost names those to copy back from a backup",
        n_found, n_lost);
    add(list, &p);
}

void problems_add_disputed_replicas(struct problems *list, int64_t n_partitions)
{
    struct problem p = {.kind = PROBLEM_DAMAGE, .is_failure = true, .subject = "disputed-log"};
    (void)str_shorten(p.text, sizeof(p.text),
                      "partitions whose replicas differ, without a majority: %" PRId64
                      "; start missing nodes, or run `weir log verify` and replace the wrong node",
                      n_partitions);
    add(list, &p);
}

void problems_add_disputed_views(struct problems *list, int64_t n_partitions)
{
    struct problem p = {.kind = PROBLEM_DAMAGE, .is_failure = true, .subject = "disputed-views"};
    (void)str_shorten(p.text, sizeof(p.text),
                      "partitions whose views differ, without a majority: %" PRId64
                      "; run `weir replay --verify`, stop the node that it names, and delete its "
                      "folder views",
                      n_partitions);
    add(list, &p);
}

void problems_add_hasher(struct problems *list)
{
    add(list, &(struct problem){PROBLEM_PROCESS, .is_failure = true, .subject = "hasher",
                                .text = "password log-ins fail, because the hasher keeps failing; "
                                        "check free memory, and the log event hasher_exited"});
}

void problems_add_fold(struct problems *list, const char *topic, uint32_t partition, int64_t offset)
{
    struct problem p = {.kind = PROBLEM_FOLD, .is_failure = true};
    (void)str_shorten(p.subject, sizeof(p.subject), "%s-%u", topic, partition);
    (void)str_shorten(p.text, sizeof(p.text),
                      "the fold of partition %s has stopped at offset %" PRId64
                      "; the node's log has the reason",
                      p.subject, offset);
    add(list, &p);
}

void problems_add_link(struct problems *list, const char *peer, uint16_t port, const char *state)
{
    struct problem p = {.kind = PROBLEM_LINK};
    (void)str_shorten(p.subject, sizeof(p.subject), "%s:%u", peer, port);
    (void)str_shorten(p.text, sizeof(p.text),
                      "bad link to %s, port %u: %s; check the network and firewalls between them",
                      peer, port, state);
    add(list, &p);
}

void problems_add_proxy(struct problems *list, const char *address, const char *id,
                        const char *text, const char *advice)
{
    struct problem p = {.kind = PROBLEM_PROXY};
    const int n_without_stop = (int)strlen(advice) - 1; /* the doctor adds one */
    (void)str_shorten(p.subject, sizeof(p.subject), "%s", id);
    (void)str_shorten(p.text, sizeof(p.text), "recent requests from %s show that %s; %.*s", address,
                      text, n_without_stop, advice);
    add(list, &p);
}

void problems_add_speech(struct problems *list, const char *host, const char *what,
                         const char *remedy)
{
    struct problem p = {.kind = PROBLEM_SPEECH};
    (void)str_shorten(p.subject, sizeof(p.subject), "%s", host);
    (void)str_shorten(p.text, sizeof(p.text), "the speech server %s %s; %s", host, what, remedy);
    add(list, &p);
}

void problems_put_report(const struct problems *list, const char *node, struct bytes *out)
{
    Weir__HomesRequest request = WEIR__HOMES_REQUEST__INIT;
    Weir__NodeProblems report = WEIR__NODE_PROBLEMS__INIT;
    Weir__NodeProblem items[PROBLEMS_MAX];
    Weir__NodeProblem *pointers[PROBLEMS_MAX];
    for (unsigned i = 0; i < list->n; i++) {
        weir__node_problem__init(&items[i]);
        items[i].kind = message_text(problem_kind_name(list->at[i].kind));
        items[i].subject = message_text(list->at[i].subject);
        items[i].text = message_text(list->at[i].text);
        items[i].is_failure = list->at[i].is_failure;
        pointers[i] = &items[i];
    }
    report.node = message_text(node);
    report.problems = pointers;
    report.n_problems = list->n;
    request.own_problems = &report;
    message_pack(out, &request.base);
}

void problems_put_question(struct bytes *out)
{
    Weir__HomesRequest request = WEIR__HOMES_REQUEST__INIT;
    request.wants_problems = true;
    message_pack(out, &request.base);
}
