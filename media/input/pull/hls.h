/* A client of live HLS. It asks its node for each file (wire.h), and begins three segments before
 * the end. libavformat's client stops when the sequence restarts. Results and failures go to the
 * output. Only inside the sandbox. */
#ifndef MEDIA_INPUT_PULL_HLS_H
#define MEDIA_INPUT_PULL_HLS_H

#include "media/input/pull/output.h"
#include "media/source/address.h"

struct hls;

/* Borrows the output. NULL: out of memory. */
struct hls *hls_new(const struct source_address *address, struct pull_output *output,
                    int64_t now_ms);
void hls_free(struct hls *h); /* may be NULL */
/* Starts fetches, and releases the frames that are due. Call it ten times a second or more. */
void hls_tick(struct hls *h, int64_t now_ms);
/* BODY and FETCHED; it ignores others. */
void hls_receive(struct hls *h, const struct input_message *m);

#endif
