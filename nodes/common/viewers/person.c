#include "nodes/common/viewers/person.h"

#include <stdio.h>
#include <string.h>

#include "base/address.h"
#include "nodes/common/cookie.h"
#include "nodes/common/role.h"
#include "nodes/upstream/order.h"
#include "views/accounts/accounts.h"

#define TOKEN_HEAD 3  /* "wt_" */
#define TOKEN_TAIL 44 /* "_" and the random part, which may contain "_" */

enum { SEED_ACCOUNT = 1, SEED_ADDRESS };

uint64_t person_of(const struct person_fields *fields)
{
    char token[ACCOUNT_SECRET_MAX];
    if (cookie_login(fields->cookies, false, token) != COOKIE_NONE &&
        strlen(token) > TOKEN_HEAD + TOKEN_TAIL) {
        token[strlen(token) - TOKEN_TAIL] = '\0';
        return order_hash(SEED_ACCOUNT, token + TOKEN_HEAD);
    }
    if (fields->named != NULL && name_valid(fields->named)) {
        return order_hash(SEED_ACCOUNT, fields->named);
    }
    char address[ADDRESS_TEXT_MAX];
    (void)snprintf(address, sizeof(address), "%s", fields->peer);
    char *port = strrchr(address, ':');
    if (port != NULL) {
        *port = '\0';
    }
    return order_hash(order_hash(SEED_ADDRESS, address),
                      fields->agent != NULL ? fields->agent : "");
}

uint64_t person_of_request(struct http_exchange *ex)
{
    return person_of(&(struct person_fields){.cookies = http_header(ex, "cookie"),
                                             .named = http_query(ex, PERSON_PARAMETER),
                                             .agent = http_header(ex, "user-agent"),
                                             .peer = http_peer(ex)});
}
