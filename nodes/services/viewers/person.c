#include "nodes/services/viewers/person.h"

#include <string.h>

#include "base/address.h"
#include "base/text/strbuf.h"
#include "net/http/budget.h"
#include "nodes/runtime/cookie.h"
#include "nodes/runtime/role.h"
#include "nodes/upstream/order.h"
#include "views/accounts/accounts.h"

#define TOKEN_HEAD 3  /* "wt_" */
#define TOKEN_TAIL 44 /* "_" and the random part, which may contain "_" */

enum { SEED_ACCOUNT = 1, SEED_ADDRESS };

static uint64_t number_of(const struct person_fields *fields)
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
    char name[NAME_LEN_MAX + 1];
    if (node_cookie(fields->cookies, PERSON_COOKIE, name, sizeof(name)) && name_valid(name)) {
        return order_hash(SEED_ACCOUNT, name);
    }
    char address[ADDRESS_TEXT_MAX];
    char *port = str_copy(address, sizeof(address), fields->peer) ? strrchr(address, ':') : NULL;
    if (port != NULL) {
        *port = '\0';
    }
    return order_hash(order_hash(SEED_ADDRESS, address),
                      fields->agent != NULL ? fields->agent : "");
}

/* An IPv4 address, or an IPv6 /48: one customer can get that many networks. */
static uint64_t address_of(const char *peer)
{
    const uint64_t address = http_budget_address(peer);
    const bool is_ipv6 = address >> 32 > 1;
    return is_ipv6 ? address & ~UINT64_C(0xffff) : address;
}

struct person person_of(const struct person_fields *fields)
{
    return (struct person){number_of(fields), address_of(fields->peer)};
}

struct person person_of_request(struct http_exchange *ex)
{
    return person_of(&(struct person_fields){.cookies = http_header(ex, "cookie"),
                                             .named = http_query(ex, PERSON_PARAMETER),
                                             .agent = http_header(ex, "user-agent"),
                                             .peer = http_peer(ex)});
}
