/* For the linker: a view of `lifecycle` with one partition, which has every record. */
#ifndef TESTS_UNIT_NODES_INGEST_CURRENT_VIEW_H
#define TESTS_UNIT_NODES_INGEST_CURRENT_VIEW_H

/* Of the other topics. */
extern enum other_folds { FOLDS_CURRENT, FOLDS_BEHIND, FOLDS_PRIVATE_STOPPED } other_folds;

#endif
