/* An order:          pending -> ready -> processing -> valid
 * An authorization:  pending -> valid
 *
 * Both can become invalid. An authority may return those of an earlier attempt, in any state. */
#include "net/acme/order.h"

#include <stdlib.h>
#include <string.h>

#include "net/acme/session.h"

struct attempt {
    const struct acme_order *order;
    struct acme_session session;
    char *thumbprint;
    char url[ACME_URL_SIZE];
    json_t *created; /* the order, as the authority first described it */
};

bool acme_is_token(const char *text)
{
    size_t n = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_");
    return n > 0 && n <= ACME_TOKEN_MAX && text[n] == '\0';
}

static bool has_status(const json_t *object, const char *status)
{
    return strcmp(acme_member(object, "status"), status) == 0;
}

static int read_while(struct acme_session *s, const char *url, const char *status,
                      struct error *err)
{
    for (unsigned attempt = 0;; attempt++) {
        int rc = acme_session_read(s, url, err);
        if (rc != 0 || !has_status(s->json, status)) {
            return rc;
        }
        rc = acme_session_pause(s, attempt, err);
        if (rc != 0) {
            return rc;
        }
    }
}

/* --- Authorizations --- */

/* Challenges of other types may have any members. */
static json_t *find_challenge(const json_t *authorization)
{
    const json_t *challenges = json_object_get(authorization, "challenges");
    for (size_t i = 0; i < json_array_size(challenges); i++) {
        json_t *challenge = json_array_get(challenges, i);
        if (strcmp(acme_member(challenge, "type"), "http-01") == 0) {
            return challenge;
        }
    }
    return NULL;
}

static int answer_challenge(struct attempt *a, const char *authorization_url,
                            const json_t *challenge, struct error *err)
{
    const struct acme_order *order = a->order;
    const char *token = acme_member(challenge, "token");
    char answer[2 * ACME_TOKEN_MAX];
    if (!acme_is_token(token)) {
        return error_set(err, WEIR_EPROTO, "the authority offers no usable challenge http-01");
    }
    (void)snprintf(answer, sizeof(answer), "%s.%s", token, a->thumbprint);
    int rc = order->publish(order->data, token, answer, err);
    if (rc == 0 && has_status(challenge, "pending")) {
        rc = acme_session_post(&a->session, acme_member(challenge, "url"), json_object(), err);
    }
    if (rc == 0) {
        rc = read_while(&a->session, authorization_url, "pending", err);
    }
    order->withdraw(order->data, token);
    return rc;
}

static int authorize(struct attempt *a, const char *url, struct error *err)
{
    struct acme_session *s = &a->session;
    int rc = acme_session_read(s, url != NULL ? url : "", err);
    if (rc == 0 && has_status(s->json, "pending")) {
        json_t *challenge = json_incref(find_challenge(s->json));
        rc = answer_challenge(a, url, challenge, err);
        json_decref(challenge);
    }
    if (rc != 0 || has_status(s->json, "valid")) {
        return rc;
    }
    return error_set(err, WEIR_EAUTH, "the authority can't validate %s: %s",
                     acme_member(json_object_get(s->json, "identifier"), "value"),
                     acme_problem_text(json_object_get(find_challenge(s->json), "error")));
}

/* --- The order --- */

static json_t *identifiers_of(const struct acme_names *names)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < names->n; i++) {
        const char *type = acme_name_is_numeric(names->at[i]) ? "ip" : "dns";
        json_t *identifier = json_pack("{s:s, s:s}", "type", type, "value", names->at[i]);
        if (json_array_append_new(list, identifier) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

static int create_and_authorize(struct attempt *a, struct error *err)
{
    struct acme_session *s = &a->session;
    json_t *payload = json_pack("{s:o}", "identifiers", identifiers_of(a->order->names));
    int rc = acme_session_post(s, acme_member(s->directory, "newOrder"), payload, err);
    if (rc != 0) {
        return rc;
    }
    memcpy(a->url, s->location, sizeof(a->url));
    a->created = json_incref(s->json);
    const json_t *urls = json_object_get(a->created, "authorizations");
    for (size_t i = 0; i < json_array_size(urls) && rc == 0; i++) {
        rc = authorize(a, json_string_value(json_array_get(urls, i)), err);
    }
    return rc;
}

static int finalize(struct attempt *a, struct error *err)
{
    struct acme_session *s = &a->session;
    int rc = read_while(s, a->url, "pending", err);
    if (rc == 0 && has_status(s->json, "ready")) {
        char *request = acme_key_request(a->order->key, a->order->names);
        rc = acme_session_post(s, acme_member(a->created, "finalize"),
                               json_pack("{s:s}", "csr", request), err);
        free(request);
    }
    if (rc == 0 && has_status(s->json, "processing")) {
        rc = read_while(s, a->url, "processing", err);
    }
    if (rc != 0 || has_status(s->json, "valid")) {
        return rc;
    }
    return error_set(err, WEIR_EPROTO, "the authority has refused the order: %s",
                     acme_problem_text(json_object_get(s->json, "error")));
}

static int download(struct acme_session *s, char **ret_chain, struct error *err)
{
    json_t *valid_order = json_incref(s->json);
    int rc = acme_session_read(s, acme_member(valid_order, "certificate"), err);
    json_decref(valid_order);
    if (rc != 0) {
        return rc;
    }
    *ret_chain = strdup((const char *)s->body.data);
    return *ret_chain != NULL ? 0 : error_set(err, WEIR_ENOMEM, "out of memory");
}

int acme_order_run(const struct acme_order *order, char **ret_chain, struct error *err)
{
    struct attempt a = {.order = order, .thumbprint = acme_key_thumbprint(order->account_key)};
    if (a.thumbprint == NULL) {
        return error_set(err, WEIR_EINVAL, "the key of the account is no RSA key");
    }
    int rc = acme_session_open(&a.session, order->directory_url, order->account_key, err);
    if (rc == 0) {
        rc = create_and_authorize(&a, err);
    }
    if (rc == 0) {
        rc = finalize(&a, err);
    }
    if (rc == 0) {
        rc = download(&a.session, ret_chain, err);
    }
    acme_session_close(&a.session);
    json_decref(a.created);
    free(a.thumbprint);
    return rc;
}
