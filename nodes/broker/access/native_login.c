/* A user's log-in: two exchanges of SCRAM side by side, one for each hash. One must succeed. */
#include <stdlib.h>

#include "base/text/strbuf.h"
#include "nodes/broker/access/login.h"
#include "nodes/broker/access/native.h"
#include "nodes/broker/broker_priv.h"

#define USER_CONNECTIONS_MAX      256
#define ALL_USERS_CONNECTIONS_MAX 768

static ProtobufCBinaryData part_for(const Weir__AccessLogin *m, enum scram_hash hash)
{
    return hash == SCRAM_SHA256 ? m->sha256 : m->sha512;
}

static ProtobufCBinaryData challenge_of(struct scram *s)
{
    return (ProtobufCBinaryData){.len = s->server_first.len,
                                 .data = (uint8_t *)s->server_first.text};
}

static int begin(struct conn *c, const Weir__AccessLogin *m, struct error *err)
{
    Weir__AccessLogin reply = WEIR__ACCESS_LOGIN__INIT;
    if (m->version != BROKER_PROTOCOL_VERSION) {
        return error_set(err, WEIR_EVERSION, "this node speaks protocol version %d, not %u",
                         BROKER_PROTOCOL_VERSION, m->version);
    }
    c->login = calloc(SCRAM_HASHES, sizeof(*c->login));
    if (c->login == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    for (enum scram_hash hash = SCRAM_SHA256; hash <= SCRAM_SHA512; hash++) {
        struct scram *s = &c->login[hash - 1];
        struct scram_keys keys;
        uint8_t random[SCRAM_RANDOM_SIZE];
        ProtobufCBinaryData first = part_for(m, hash);
        if (scram_server_begin(s, hash, first.data, first.len) != 0) {
            return error_set(err, WEIR_EPROTO, "the log-in is malformed");
        }
        access_login_keys(c->broker->cluster_view.cluster.access, s->user, hash, &keys);
        env_random(c->broker->env, random, sizeof(random));
        scram_server_challenge(s, &keys, random);
    }
    reply.sha256 = challenge_of(&c->login[SCRAM_SHA256 - 1]);
    reply.sha512 = challenge_of(&c->login[SCRAM_SHA512 - 1]);
    broker_conn_reply(c, BROKER_LOGIN_CHALLENGE, 0, &reply.base);
    return 0;
}

static bool is_proven(struct conn *c, const Weir__AccessLogin *m, enum scram_hash hash,
                      struct scram_message *ret_proof)
{
    const struct scram *s = &c->login[hash - 1];
    ProtobufCBinaryData final = part_for(m, hash);
    return scram_server_finish(s, final.data, final.len, ret_proof) == 0 &&
           access_login_accept(c->broker->cluster_view.cluster.access, s->user, hash, &s->keys,
                               c->peer, &c->session);
}

/* Users must leave room for Weir's own connections, and for each other. */
static int check_connections(const struct conn *c, struct error *err)
{
    static const struct access_connections most = {.of_user = USER_CONNECTIONS_MAX,
                                                   .of_all = ALL_USERS_CONNECTIONS_MAX};
    struct access_connections others = {0};
    LIST_FOREACH(it, &c->broker->conns)
    {
        const struct conn *other = list_entry(it, struct conn, link);
        if (other->state == CONN_OPEN && other->session.kind == ACCESS_USER) {
            others.of_all++;
            others.of_user += other->session.slot == c->session.slot;
        }
    }
    int rv = access_login_check_connections(&c->session, others, most, err);
    return rv == 0 ? 1 : rv;
}

/* The name goes into the log. */
static void take_name(struct conn *c, const char *name)
{
    (void)str_shorten(c->name, sizeof(c->name), "%s", name);
    for (char *at = c->name; *at != '\0'; at++) {
        if (*at < ' ' || *at > '~' || *at == '"' || *at == '\\') {
            *at = '?';
        }
    }
}

int access_take_login(struct conn *c, const Weir__AccessLogin *m, struct scram_message *ret_proof,
                      struct error *err)
{
    if (c->login == NULL) {
        take_name(c, m->name);
        return begin(c, m, err);
    }
    bool proven =
        is_proven(c, m, SCRAM_SHA512, ret_proof) || is_proven(c, m, SCRAM_SHA256, ret_proof);
    free(c->login);
    c->login = NULL;
    return proven ? check_connections(c, err) : error_set(err, WEIR_EAUTH, ACCESS_REFUSED);
}
