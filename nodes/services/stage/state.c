#include "nodes/services/stage/state.h"

#include "nodes/runtime/json/build.h"

#define SOURCE_ID (-1)

static json_int_t id_of(const struct roster_member *m)
{
    return m->role == STAGE_AS_SOURCE ? SOURCE_ID : (json_int_t)m->id;
}

static const char *null_if_empty(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

/* --- People --- */

static bool sees(const struct roster *r, const struct roster_member *reader,
                 const struct speaker *person)
{
    if (reader->role == STAGE_AS_SOURCE) {
        return person->seat == reader->seat;
    }
    if (reader->role == STAGE_AS_HOST || reader->id == person->id) {
        return true;
    }
    return roster_is_active(r, reader) && person->state != SPEAKER_WAITING;
}

static json_t *person_json(const struct roster *r, const struct roster_member *reader,
                           const struct speaker *person, const char *name)
{
    const struct roster_member *m = roster_person(r, person->id);
    const struct stage_status status = m != NULL ? m->status : (struct stage_status){0};
    const bool may_mix = person->id == STAGE_HOST || person->broadcasts_to[0] != '\0';
    /* A speaker may use a pseudonym. */
    const bool shows_user = reader->role == STAGE_AS_HOST || reader == m;
    const char *user = shows_user ? null_if_empty(person->user) : NULL;
    return JSON_OBJECT(
        JSON_INT("id", person->id), JSON_TEXT("name", name), JSON_TEXT_OR_NULL("user", user),
        JSON_TEXT("state", speaker_state_names[person->state]), JSON_INT("seat", person->seat),
        JSON_FLAG("muted", person->is_muted), JSON_FLAG("may_broadcast", person->may_broadcast),
        JSON_TEXT_OR_NULL("broadcasts_to", null_if_empty(person->broadcasts_to)),
        JSON_FLAG("connected", m != NULL), JSON_FLAG("camera", status.has_camera),
        JSON_FLAG("microphone", status.has_microphone),
        JSON_FLAG("mixes", status.mixes && may_mix));
}

static json_t *people_json(const struct roster *r, const struct roster_member *reader,
                           const char *host_name)
{
    static const struct speaker host = {.id = STAGE_HOST, .state = SPEAKER_ON_AIR};
    json_t *people = json_array();
    if (sees(r, reader, &host)) {
        people = json_with_element(people, person_json(r, reader, &host, host_name));
    }
    for (unsigned i = 0; i < r->stage.n_speakers; i++) {
        const struct speaker *speaker = &r->stage.speakers[i];
        if (sees(r, reader, speaker)) {
            people = json_with_element(people, person_json(r, reader, speaker, speaker->name));
        }
    }
    return people;
}

static json_t *channels_json(const struct stage *stage)
{
    const char *names[STAGE_CHANNELS_MAX];
    const unsigned n = stage_channels(stage, names);
    json_t *channels = json_array();
    for (unsigned i = 0; i < n; i++) {
        channels = json_with_element(channels, json_string(names[i]));
    }
    return channels;
}

/* --- Connections --- */

static json_t *pair_json(const struct roster_pair *pair, unsigned side)
{
    const struct roster_side *own = &pair->sides[side];
    const struct roster_side *other = &pair->sides[ROSTER_SIDES - 1 - side];
    return JSON_OBJECT(JSON_TEXT("id", pair->id), JSON_INT("peer", id_of(other->member)),
                       JSON_FLAG("offers", side == ROSTER_OFFERER), JSON_TEXT("ufrag", own->ufrag),
                       JSON_TEXT("password", own->password));
}

static json_t *pairs_json(const struct roster *r, const struct roster_member *reader)
{
    json_t *pairs = json_array();
    for (unsigned i = 0; i < r->n_pairs; i++) {
        const unsigned side = roster_side_of(&r->pairs[i], reader);
        if (side < ROSTER_SIDES) {
            pairs = json_with_element(pairs, pair_json(&r->pairs[i], side));
        }
    }
    return pairs;
}

static json_t *candidates_json(const struct roster_routes *routes)
{
    json_t *candidates = json_array();
    for (unsigned i = 0; i < routes->n; i++) {
        const struct roster_candidate *c = &routes->candidates[i];
        candidates = json_with_element(
            candidates, JSON_OBJECT(JSON_TEXT("host", c->host), JSON_INT("port", c->port),
                                    JSON_TEXT("transport", c->is_tcp ? "tcp" : "udp")));
    }
    return candidates;
}

json_t *stage_state_json(const struct roster *r, const struct roster_member *reader,
                         const struct stage_facts *facts, json_t *ice_servers)
{
    const bool is_active = roster_is_active(r, reader);
    return JSON_OBJECT(
        JSON_TEXT("type", "stage"), JSON_INT("you", id_of(reader)),
        JSON_TEXT("layout", stage_layout_names[r->stage.layout]),
        JSON_INT("featured", is_active ? r->stage.featured : STAGE_HOST),
        JSON_FLAG("recorded", facts->is_recorded), JSON_TAKE("channels", channels_json(&r->stage)),
        JSON_TAKE("people", people_json(r, reader, facts->host_name)),
        JSON_TAKE("pairs", pairs_json(r, reader)),
        JSON_TAKE("candidates", candidates_json(&reader->routes)),
        JSON_TAKE("ice_servers", is_active ? json_incref(ice_servers) : json_array()),
        JSON_TEXT_OR_NULL("problem", reader->routes.has_failed ? "no_forwarder" : NULL));
}
