/* Calls an SRT listener through the inherited socket. Blocks; only inside the sandbox. */
#ifndef MEDIA_INPUT_PULL_SRT_CALLER_H
#define MEDIA_INPUT_PULL_SRT_CALLER_H

#include "media/input/pull/output.h"
#include "media/source/address.h"

/* Returns when the output has a failure. `flush` runs before each wait. */
void srt_caller_run(const struct source_address *address, struct pull_output *output,
                    void (*flush)(struct pull_output *output));

#endif
