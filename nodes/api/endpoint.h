/* The HTTP API as a table: an endpoint is a row with its required right.
 *
 * The right is checked before the body is read, in one place. `weir node --help-api` prints the
 * table, and docs/api.md contains it. Loop thread. */
#ifndef NODES_API_ENDPOINT_H
#define NODES_API_ENDPOINT_H

#include "nodes/api/api.h"
#include "views/accounts/accounts.h"

/* What a request needs. The roles in a channel are those of NAME in the path. The cluster secret in
 * X-Weir-Secret is enough for everything. */
enum api_right {
    API_ANYONE,
    API_USER,
    API_VIP,
    API_MODERATOR,
    API_EDITOR,
    API_OWNER,
    API_STAFF,
    API_OPERATOR,
    API_RIGHTS
};
const char *api_right_name(enum api_right right);

struct api_who {
    char user[NAME_LEN_MAX + 1]; /* "": the cluster secret */
    enum account_role role;      /* in the channel, else in the cluster */
    bool session;                /* a log-in, not a token of a program */
    uint8_t token[ACCOUNT_HASH_SIZE];
};

struct api_call {
    struct api *api;
    struct http_exchange *ex;
    char name[NAME_LEN_MAX + 1]; /* the word for NAME in the path */
    char id[41];                 /* for ID */
    struct api_who who;          /* unless the endpoint is for anyone */
};

#define API_FILE_MAX   (8u << 20)
#define API_REPORT_MAX (256u << 10) /* for anyone */
struct api_endpoint {
    const char *method;
    const char *path; /* NAME and ID stand for one word each */
    enum api_right right;
    void (*run)(const struct api_call *call);
    /* Members of the body or the query; "?": optional. "": none. In brackets: the body is no JSON, and
     * has up to API_FILE_MAX bytes, or API_REPORT_MAX. */
    const char *takes;
    const char *about;
};

/* One table per file, each ended by an empty row. */
extern const struct api_endpoint api_accounts[], api_access[], api_broadcasts[], api_ledger[],
    api_views[], api_session[], api_signup[], api_password[], api_factor[], api_email[],
    api_roles[], api_follow[], api_bans[], api_me[], api_oidc[], api_picture[], api_removal[],
    api_openapi[], api_search[], api_notifications[], api_reports[], api_health[], api_nodes[],
    api_payments[], api_payments_stripe[], api_earnings[], api_goal[], api_settings[],
    api_restream[], api_emotes[], api_clips[], api_editing[], api_storage[], api_payments_test[];
/* All rows, one after the other; NULL at the end. */
const struct api_endpoint *api_endpoint_first(void);
const struct api_endpoint *api_endpoint_next(const struct api_endpoint *e);

/* For accounts_tokens: appends the token to the JSON list `data`. */
int api_add_token(void *data, const struct account_token *token);

/* False: it was answered with 400. */
bool api_password_good(struct http_exchange *ex, const char *password);

/* True for a request of another site's page, which was answered with 403. */
bool api_is_elsewhere(struct http_exchange *ex);

/* Checks the right, then runs the endpoint. */
void api_authenticate(const struct api_call *call, const struct api_endpoint *endpoint);
/* The request's token. *ret_cookie: from the cookie. False: it has none. */
bool api_token_of(const struct http_exchange *ex, char ret_token[ACCOUNT_SECRET_MAX],
                  bool *ret_cookie);

int api_endpoints_add(struct api *api, struct error *err);
void api_endpoints_free(struct api *api);
/* The tables in Markdown. */
void api_endpoints_print(void);

#endif
