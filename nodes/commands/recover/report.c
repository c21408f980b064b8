/* Tells the operator what a recovery keeps and loses. */
#include <ctype.h>
#include <inttypes.h>

#include "clients/log/topic_name.h"
#include "nodes/commands/recover/recover.h"

static struct cli_text time_text(int64_t ms)
{
    const struct cli_text t = cli_utc_text(ms, "%Y-%m-%dT%H:%M:%SZ");
    return ms != 0 && t.text[0] != '\0' ? t : (struct cli_text){"none"};
}

static bool has_hole(const struct survivor_partition *p)
{
    return p->missing > 0 && p->missing_to > p->view_offset;
}

static bool is_incomplete(const struct survivor_partition *p)
{
    return p->folder == NULL || has_hole(p) || p->has_damaged_end;
}

static void print_partition(const struct survivor_partition *p)
{
    char name[WEIR_TOPIC_NAME_SIZE + 16];
    (void)snprintf(name, sizeof(name), "%s-%u", p->topic, p->partition);
    if (p->folder == NULL && p->view_offset > 0) {
        printf("%-20s LOST behind this node's view, which is kept up to offset %" PRId64 "\n", name,
               p->view_offset);
        return;
    }
    if (p->has_snapshot_only) {
        printf("%-20s LOST behind its last snapshot, at offset %" PRId64 "\n", name, p->end);
        return;
    }
    if (p->folder == NULL) {
        printf("%-20s LOST: no folder has a usable replica; it will be empty\n", name);
        return;
    }
    printf("%-20s %-12" PRId64 " %-21s %s", name, p->end, time_text(p->newest_ms).text, p->folder);
    if (p->restored > 0) {
        printf("  RESTORED: %" PRId64 " offsets from the backup", p->restored);
    }
    if (p->has_outdated_backup) {
        printf("  OUTDATED: the backup is not used, because it may have keys that were deleted");
    }
    if (p->view_offset > 0) {
        printf("  KEPT: this node's view, up to offset %" PRId64, p->view_offset);
    }
    if (has_hole(p)) {
        printf("  DAMAGED: up to %" PRId64 " earlier records are lost", p->missing);
    }
    if (p->has_damaged_end) {
        printf("  DAMAGED: its end can't be read, so later records are lost");
    }
    printf("\n");
}

static void print_members(const struct survivors *s)
{
    printf("The new cluster has the nodes of the cluster.node lines:");
    for (uint32_t i = 0; i < s->config->n_nodes; i++) {
        printf(" %s", s->config->nodes[i].name);
    }
    printf(".\n");
    for (unsigned i = 0; i < s->n_members; i++) {
        if (config_node_by_id(s->config, s->members[i].id) == NULL) {
            printf("%s has no line, so it will be no member.\n", s->members[i].name);
        }
    }
}

static void print_torn(const struct remains *transactions)
{
    struct torn_range t;
    for (size_t cursor = 0; remains_next_torn(transactions, &cursor, &t);) {
        if (cursor == 1) {
            printf("- Parts of these transactions, while their other parts stay committed:\n");
        }
        printf("  %s", t.id[0] == '\0' ? "(unknown id)" : "");
        for (const char *c = t.id; *c != '\0'; c++) { /* clients choose it */
            (void)putchar(iscntrl((unsigned char)*c) ? '?' : *c);
        }
        printf(": producer %" PRId64 ", serials %" PRIu64 " to %" PRIu64 "\n", t.producer_id,
               t.first, t.last);
    }
}

static void print_loss_of_partitions(const struct recovery *r)
{
    printf("\nThese partitions are written again. All others stay as they are.\n"
           "What may be lost:\n"
           "- Records behind these ends, and those that are marked LOST or DAMAGED. Bans,\n"
           "  revocations and erasures among them are undone, and payments are missing.\n");
    print_torn(r->transactions);
    if (r->survivors->backup.read == NULL) {
        printf("If you have a backup, add --key FILE to restore records from it. If you give up\n"
               "records that it has, it differs from the log, and needs a new, empty target.\n");
    }
}

void recover_report(const struct recovery *r)
{
    const struct survivors *s = r->survivors;
    int64_t newest_ms = 0;
    size_t incomplete = 0;
    printf("%-20s %-12s %-21s %s\n", "partition", "ends at", "last record", "from");
    for (size_t i = 0; i < s->n_partitions; i++) {
        const struct survivor_partition *p = &s->partitions[i];
        if (!p->is_untouched) {
            print_partition(p);
        }
        newest_ms = p->newest_ms > newest_ms ? p->newest_ms : newest_ms;
        incomplete += is_incomplete(p);
    }
    if (r->n_names > 0) {
        print_loss_of_partitions(r);
        return;
    }
    printf(
        "\nWhat may be lost:\n"
        "- Records that only the lost nodes had, also acknowledged ones. The newest record that\n"
        "  remains is from %s. Later bans, revocations and erasures are undone, and\n"
        "  later payments are missing from the ledger.\n"
        "- Video that only the lost nodes had.\n",
        time_text(newest_ms).text);
    if (incomplete > 0) {
        printf("- Records of the %zu partitions that are marked LOST or DAMAGED.\n", incomplete);
    }
    print_torn(r->transactions);
    printf("If another node's disk has survived, copy its data folder here and add --from FOLDER.\n"
           "\n");
    print_members(s);
}
