#include "media/input/stage/wire.h"

#include <string.h>

#define ICE_CHARACTERS   "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
#define UFRAG_LEN_MIN    4
#define PASSWORD_LEN_MIN 22
#define COUNT_SIZE       sizeof(uint64_t)

static bool is_ice_text(const char *text, size_t len_min)
{
    const size_t len = strspn(text, ICE_CHARACTERS);
    return text[len] == '\0' && len >= len_min && len < ICE_TEXT_SIZE;
}

bool ice_login_set(struct ice_login *login, const char *ufrag, const char *password)
{
    if (!is_ice_text(ufrag, UFRAG_LEN_MIN) || !is_ice_text(password, PASSWORD_LEN_MIN)) {
        return false;
    }
    *login = (struct ice_login){0};
    memcpy(login->ufrag, ufrag, strlen(ufrag));
    memcpy(login->password, password, strlen(password));
    return true;
}

static void put_login(struct bytes *out, const struct ice_login *login)
{
    bytes_put(out, login->ufrag, strlen(login->ufrag) + 1);
    bytes_put(out, login->password, strlen(login->password) + 1);
}

void stage_pairs_put(struct bytes *out, const struct stage_pairs *pairs)
{
    for (const struct stage_pair *pair = pairs->at; pair < pairs->at + pairs->n; pair++) {
        for (unsigned i = 0; i < 2; i++) {
            put_login(out, &pair->sides[i].own);
            put_login(out, &pair->sides[i].peer);
        }
    }
}

/* NULL: it has no end. */
static const char *take_text(struct cursor *c)
{
    const size_t len = strnlen((const char *)c->data + c->pos, cursor_left(c));
    return (const char *)cursor_take(c, len + 1);
}

static bool take_login(struct cursor *c, bool may_be_empty, struct ice_login *login)
{
    const char *ufrag = take_text(c);
    const char *password = take_text(c);
    if (ufrag == NULL || password == NULL) {
        return false;
    }
    return (may_be_empty && ufrag[0] == '\0' && password[0] == '\0') ||
           ice_login_set(login, ufrag, password);
}

static bool take_side(struct cursor *c, struct stage_side *side)
{
    return take_login(c, false, &side->own) && take_login(c, true, &side->peer);
}

bool stage_pairs_get(const void *data, size_t len, struct stage_pairs *ret_pairs)
{
    struct stage_pairs pairs = {0};
    struct cursor c;
    cursor_init(&c, data, len);
    for (; cursor_left(&c) > 0; pairs.n++) {
        if (pairs.n == STAGE_PAIRS_MAX || !take_side(&c, &pairs.at[pairs.n].sides[0]) ||
            !take_side(&c, &pairs.at[pairs.n].sides[1])) {
            return false;
        }
    }
    *ret_pairs = pairs;
    return true;
}

void port_counts_put(struct bytes *out, const struct port_counts *counts)
{
    uint8_t data[PORT_COUNTS * COUNT_SIZE];
    for (size_t i = 0; i < PORT_COUNTS; i++) {
        store_le64(data + i * COUNT_SIZE, counts->at[i]);
    }
    input_wire_put(out, &(struct input_message){INPUT_WIRE_COUNTS, 0, 0, data, sizeof(data)});
}

bool port_counts_get(const struct input_message *m, struct port_counts *ret_counts)
{
    if (m->type != INPUT_WIRE_COUNTS || m->len != PORT_COUNTS * COUNT_SIZE) {
        return false;
    }
    for (size_t i = 0; i < PORT_COUNTS; i++) {
        ret_counts->at[i] = load_le64((const uint8_t *)m->data + i * COUNT_SIZE);
    }
    return true;
}
