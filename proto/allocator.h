/* protobuf-c returns NULL both for a malformed message and for a failed allocation. This allocator
 * tells them apart. Any thread; no state. */
#ifndef PROTO_ALLOCATOR_H
#define PROTO_ALLOCATOR_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>

/* Sets *has_failed when malloc fails. The default allocator can free its messages. */
ProtobufCAllocator allocator_noting_failure(bool *has_failed);

#endif
