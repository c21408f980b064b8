/* Logging in: SaslHandshake chooses the mechanism, and the client's tokens follow. After version 0
 * of the handshake each token is a bare frame, and a refusal only closes the connection. After
 * version 1 the tokens are SaslAuthenticate requests.
 *
 * A session has no lifetime, so clients never log in twice on one connection. */
#include <stdlib.h>
#include <string.h>

#include "base/scheduler.h"
#include "nodes/broker/access/login.h"
#include "nodes/broker/access/password.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/handlers.h"

#define PLAIN     "PLAIN"
#define MALFORMED "the SASL message is malformed"

enum step { STEP_PLAIN, STEP_SCRAM_FIRST, STEP_SCRAM_FINAL };

/* It lasts from the handshake to the end of the log-in. */
struct login {
    enum step step;
    enum scram_hash hash;
    struct scram scram;
    struct access_password password;
    struct work work; /* checks the password, or delays a refusal */
    const char *refusal;
};

static void login_free(void *data)
{
    struct login *l = data;
    work_close(&l->work);
    sodium_memzero(l, sizeof(*l));
    free(l);
}

static struct login *login_of(const struct kafka_request *r)
{
    return r->session->sasl.data;
}

static void login_end(struct kafka_request *r)
{
    login_free(login_of(r));
    r->session->sasl = (struct kafka_attachment){0};
    r->session->expects_token = false;
}

/* --- Answers --- */

static void send_token(struct kafka_request *r, const void *token, size_t len)
{
    struct kafka_sasl_authenticate_response *response = r->response;
    if (r->body == NULL) {
        kafka_reply_token(r, token, len);
        return;
    }
    response->auth_bytes = (struct kafka_bytes){token, len};
    kafka_reply(r);
}

static void send_error(struct kafka_request *r, enum kafka_error code, const char *text)
{
    struct kafka_sasl_authenticate_response *response = r->response;
    kafka_close_after(r);
    if (r->body == NULL) {
        kafka_reply_none(r);
        return;
    }
    response->error_code = (int16_t)code;
    response->error_message = text;
    kafka_reply(r);
}

static void on_cancel(struct kafka_request *r)
{
    login_end(r);
    kafka_close_after(r);
    kafka_reply_none(r);
}

static void on_refusal_due(struct work *work)
{
    struct kafka_request *r = work->data;
    const char *reason = login_of(r)->refusal;
    login_end(r);
    send_error(r, KAFKA_SASL_AUTHENTICATION_FAILED, reason);
}

static void continue_later(struct kafka_request *r, uint64_t delay_us, work_cb cb)
{
    struct login *l = login_of(r);
    r->cancel = on_cancel;
    l->work.data = r;
    work_start(&l->work, delay_us, cb);
}

/* The answer is delayed when the address fails often. */
static void refuse(struct kafka_request *r, const char *reason)
{
    login_of(r)->refusal = reason;
    continue_later(r, auth_failed(&r->broker->auth, "kafka", r->session->peer, reason),
                   on_refusal_due);
}

/* Too many connections only close this one: clients take a SASL error for a wrong password, and
 * Java's does not try again. */
static void welcome(struct kafka_request *r, const void *token, size_t len)
{
    struct error err = {0};
    login_end(r);
    if (kafka_count_login(r, &err) != 0) {
        kafka_fail(r, err.text);
    } else {
        send_token(r, token, len);
    }
}

/* --- PLAIN --- */

static void on_password_slice(struct work *work)
{
    struct kafka_request *r = work->data;
    struct access_password *p = &login_of(r)->password;
    while (!access_password_continue(r->broker, p)) {
        if (!work_has_time(work)) {
            work_start(work, 0, on_password_slice);
            return;
        }
    }
    if (!access_password_accept(r->broker, p, r->session->peer, &r->session->access)) {
        refuse(r, ACCESS_REFUSED);
        return;
    }
    welcome(r, "", 0);
}

static void take_plain(struct kafka_request *r, struct kafka_bytes token)
{
    int rv = access_password_begin(r->broker, &login_of(r)->password, token.data, token.len);
    if (token.len > 0) { /* it is part of the frame */
        sodium_memzero(r->frame.data + (token.data - r->frame.data), token.len);
    }
    if (rv != 0) {
        refuse(r, MALFORMED);
    } else {
        continue_later(r, 0, on_password_slice);
    }
}

/* --- SCRAM --- */

static void take_scram_first(struct kafka_request *r, struct kafka_bytes token)
{
    struct login *l = login_of(r);
    struct scram_keys keys;
    uint8_t random[SCRAM_RANDOM_SIZE];
    if (scram_server_begin(&l->scram, l->hash, token.data, token.len) != 0) {
        refuse(r, MALFORMED);
        return;
    }
    access_login_keys(access_table_of(r->broker), l->scram.user, l->hash, &keys);
    env_random(r->broker->env, random, sizeof(random));
    scram_server_challenge(&l->scram, &keys, random);
    l->step = STEP_SCRAM_FINAL;
    send_token(r, l->scram.server_first.text, l->scram.server_first.len);
}

static void take_scram_final(struct kafka_request *r, struct kafka_bytes token)
{
    const struct scram *s = &login_of(r)->scram;
    struct scram_message signature;
    int rv = scram_server_finish(s, token.data, token.len, &signature);
    if (rv != 0 || !access_login_accept(access_table_of(r->broker), s->user, s->hash, &s->keys,
                                        r->session->peer, &r->session->access)) {
        refuse(r, rv == WEIR_EPROTO ? MALFORMED : ACCESS_REFUSED);
        return;
    }
    welcome(r, signature.text, signature.len);
}

/* --- Requests --- */

static void take_token(struct kafka_request *r, struct kafka_bytes token)
{
    switch (login_of(r)->step) {
    case STEP_PLAIN:
        take_plain(r, token);
        return;
    case STEP_SCRAM_FIRST:
        take_scram_first(r, token);
        return;
    case STEP_SCRAM_FINAL:
        take_scram_final(r, token);
        return;
    }
}

void kafka_handle_sasl_token(struct kafka_request *r)
{
    take_token(r, (struct kafka_bytes){r->frame.data, r->frame.len});
}

void kafka_handle_sasl_authenticate(struct kafka_request *r)
{
    const struct kafka_sasl_authenticate_request *body = r->body;
    if (login_of(r) == NULL) {
        send_error(r, KAFKA_ILLEGAL_SASL_STATE, "SaslAuthenticate must follow a SaslHandshake");
    } else {
        take_token(r, body->auth_bytes);
    }
}

/* False: the connection does not offer that mechanism. */
static bool choose(struct login *l, const char *mechanism, bool is_tls)
{
    for (enum scram_hash hash = SCRAM_SHA256; hash <= SCRAM_SHA512; hash++) {
        if (strcmp(mechanism, scram_name(hash)) == 0) {
            l->step = STEP_SCRAM_FIRST;
            l->hash = hash;
            return true;
        }
    }
    l->step = STEP_PLAIN;
    return is_tls && strcmp(mechanism, PLAIN) == 0;
}

static void refuse_handshake(struct kafka_request *r, enum kafka_error code, const char *reason)
{
    struct kafka_sasl_handshake_response *response = r->response;
    (void)auth_failed(&r->broker->auth, "kafka", r->session->peer, reason);
    response->error_code = (int16_t)code;
    kafka_close_after(r);
    kafka_reply(r);
}

/* A port that needs no log-in accepts one too. The connection then has that user's rights. */
void kafka_handle_sasl_handshake(struct kafka_request *r)
{
    const struct kafka_sasl_handshake_request *body = r->body;
    struct kafka_sasl_handshake_response *response = r->response;
    const char *mechanisms[] = {scram_name(SCRAM_SHA256), scram_name(SCRAM_SHA512), PLAIN};
    response->mechanisms = mechanisms;
    response->n_mechanisms = r->session->is_tls ? SCRAM_HASHES + 1 : SCRAM_HASHES;
    if (login_of(r) != NULL || r->session->access.kind == ACCESS_USER) {
        refuse_handshake(r, KAFKA_ILLEGAL_SASL_STATE, "a second log-in on one connection");
        return;
    }
    struct login *l = calloc(1, sizeof(*l));
    if (l == NULL || work_init(r->broker->env, &l->work) != 0) {
        free(l);
        kafka_fail(r, "out of memory");
        return;
    }
    if (!choose(l, body->mechanism, r->session->is_tls)) {
        login_free(l);
        refuse_handshake(r, KAFKA_UNSUPPORTED_SASL_MECHANISM,
                         "the mechanisms are SCRAM-SHA-256, SCRAM-SHA-512 and, with TLS, PLAIN");
        return;
    }
    r->session->sasl = (struct kafka_attachment){.data = l, .free = login_free};
    r->session->expects_token = r->header.api_version == 0;
    kafka_reply(r);
}
