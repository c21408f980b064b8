/* The unused space in a partition's files, which no other program can take. Loop thread. */
#ifndef LOG_SPACE_RESERVED_H
#define LOG_SPACE_RESERVED_H

#include "log/partition.h"

/* The bytes that a partition without on_demand can still append on a full disk. */
uint64_t partition_reserved_bytes(const struct partition *p);

#endif
