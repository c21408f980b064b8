/* The parts of `weir cluster recover`. */
#ifndef NODES_COMMANDS_RECOVER_RECOVER_H
#define NODES_COMMANDS_RECOVER_RECOVER_H

#include "clients/cli/cli.h"
#include "nodes/bootstrap/survivors.h"
#include "nodes/bootstrap/transactions/remains.h"

/* probe.c: CLI_OK when no node accepts connections; else the reason is on stderr. */
enum cli_exit recover_require_stopped(const struct survivors *s);
/* CLI_OK when a running node belongs to a newer cluster than the folder of `s`. */
enum cli_exit recover_require_successor(const char *config_path, const struct survivors *s);

/* snapshots.c: moves the start of a view's partition to a snapshot, if its log alone no longer
 * gives the state. Without such a snapshot, a trimmed partition is lost. */
int recover_plan_snapshots(struct survivors *s, struct error *err);
/* Whether this record of the catalog stays. */
bool recover_keeps_note(const struct survivors *s, const struct batch_record *record);

/* report.c: prints what remains and what may be lost. */
void recover_report(const struct survivors *s, const struct remains *transactions);

/* copy.c: writes all partitions of the new cluster, each followed by unused offsets, and by what
 * ends its transactions. */
int recover_copy(const struct survivors *s, const struct remains *transactions, struct founding *f,
                 struct error *err);

#endif
