/* A word or pattern filter. Patterns are PCRE2, with a limit on the steps and memory of each
 * search. One thread. */
#ifndef NODES_SITE_GATE_FILTER_H
#define NODES_SITE_GATE_FILTER_H

#include "base/error.h"
#include "proto/chat.pb-c.h"

#define FILTER_STEPS_MAX 20000
#define FILTERS_NS_MAX   7000000 /* of processor time, for all filters on one text */

struct cpu_limit;
struct filter;
/* WEIR_EINVAL: compiling it would take too long. Only for new filters: stored ones stay in force. */
int filter_check_cost(const Weir__ChatFilter *m, struct error *err);
/* `m` is valid (chat_filter_valid). WEIR_EINVAL with a text for the moderator; WEIR_ENOMEM. */
int filter_new(const Weir__ChatFilter *m, struct filter **ret_filter, struct error *err);
void filter_free(struct filter *filter);

enum filter_result { FILTER_PASSES, FILTER_MATCHES, FILTER_UNDECIDED /* a limit was reached */ };
/* `normal`: see words_normal. */
enum filter_result filter_apply(struct filter *filter, const char *normal);
/* The same, and for the result of words_as_read, which may be NULL. So may `limit`. */
enum filter_result filter_apply_both(struct filter *filter, const char *normal,
                                     const char *unmasked, const struct cpu_limit *limit);

#endif
