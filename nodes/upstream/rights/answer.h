/* A home's answer to a question about tickets (nodes/upstream/rights.h). Pure.
 *
 * It is a JSON object with the fields of struct rights_answer. An item of `verdicts` is false, or
 * [HOLDER, LEASED_MS]. A question without the parameter `lease` gets the form of 0.4, as does any
 * question to such a node: one character for each line, 1 or 0. */
#ifndef NODES_UPSTREAM_RIGHTS_ANSWER_H
#define NODES_UPSTREAM_RIGHTS_ANSWER_H

#include "nodes/upstream/rights.h"

#define RIGHTS_ANSWER_MAX    32768 /* bytes */
#define RIGHTS_REVOKED_MAX   256
#define RIGHTS_LEASED_MS_MAX 600000
/* A holder is a hash of a ticket's user. This one stands for all of them. */
#define RIGHTS_EVERYBODY 0

/* A place in the revocations that one home has made for one channel. */
struct rights_cursor {
    uint64_t lease; /* random, at most INT64_MAX; 0: none */
    uint64_t position;
};

struct rights_grant {
    bool is_admitted;
    uint16_t holder;
    uint32_t leased_ms; /* the right does not expire for so long, and its end would be reported */
};

struct rights_answer {
    struct rights_cursor cursor; /* the verdicts are those of this place */
    uint32_t home;               /* its node id */
    uint32_t held_ms;            /* since the question arrived */
    uint32_t age_ms;             /* of the home's confirmation */
    size_t n_revoked, n_verdicts;
    uint16_t revoked[RIGHTS_REVOKED_MAX]; /* holders, since the question's cursor */
    struct rights_grant verdicts[RIGHTS_BATCH_MAX];
};

/* The second writes the form of 0.4. NULL: out of memory. */
struct http_body *rights_answer_encode(const struct rights_answer *answer);
struct http_body *rights_answer_encode_plain(const struct rights_answer *answer);
/* Reads either form. False: it is malformed, and the result is undefined. */
bool rights_answer_decode(const uint8_t *data, size_t len, struct rights_answer *ret_answer);

#endif
