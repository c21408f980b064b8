#include "nodes/broker/kafka/elections.h"

#include "nodes/broker/kafka/priv.h"
#include "nodes/broker/kafka/slices.h"

#define PAUSE_US    4000
#define WAIT_MAX_NS 250000000u
/* A waiting request delays the later ones of its connection. So after a wait in vain, none waits
 * for this long: the partition may have no quorum. */
#define REST_NS 10000000000u

static void on_pause_end(struct env_timer *timer)
{
    struct election_wait *wait = container_of(timer, struct election_wait, timer);
    env_timer_close(timer);
    kafka_continue(wait->request, wait->retry);
}

bool elections_await(struct election_wait *wait, struct kafka_request *request, kafka_handler retry)
{
    struct kafka_server *server = request->conn->server;
    struct env *env = request->broker->env;
    uint64_t now_ns = env_now_ns(env);
    if (request->arena.failed || kafka_client_left(request) ||
        now_ns < server->awaits_elections_from_ns) {
        return false;
    }
    if (wait->deadline_ns == 0) {
        wait->deadline_ns = now_ns + WAIT_MAX_NS;
    }
    if (now_ns >= wait->deadline_ns) {
        server->awaits_elections_from_ns = now_ns + REST_NS;
        return false;
    }
    if (env_timer_init(env, &wait->timer) != 0) {
        return false;
    }
    wait->request = request;
    wait->retry = retry;
    env_timer_start(&wait->timer, PAUSE_US, on_pause_end);
    return true;
}
