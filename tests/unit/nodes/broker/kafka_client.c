#include "kafka_client.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define MEMORY_MAX (1u << 30)
#define PAUSE_US   5000u
#define DEADLINE_S 600

void kafka_client_open(struct kafka_client *c, struct harness *h)
{
    *c = (struct kafka_client){.h = h, .fd = {-1, -1, -1}};
    kafka_arena_init(&c->arena, MEMORY_MAX);
}

void kafka_client_disconnect(struct kafka_client *c, unsigned node)
{
    if (c->fd[node] >= 0) {
        (void)close(c->fd[node]);
        c->fd[node] = -1;
    }
}

void kafka_client_stop_broker(struct kafka_client *c, unsigned node)
{
    kafka_client_disconnect(c, node);
    harness_stop_broker(c->h, node);
}

void kafka_client_close(struct kafka_client *c)
{
    for (unsigned i = 0; i < HARNESS_NODES; i++) {
        kafka_client_disconnect(c, i);
    }
    kafka_arena_close(&c->arena);
}

static int socket_of(struct kafka_client *c, unsigned node)
{
    if (c->fd[node] < 0) {
        struct sockaddr_in to = {.sin_family = AF_INET,
                                 .sin_port = htons(c->h->kafka_port[node]),
                                 .sin_addr = {htonl(INADDR_LOOPBACK)}};
        struct timeval deadline = {.tv_sec = DEADLINE_S};
        int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), yes = 1;
        assert_true(fd >= 0);
        assert_int_equal(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes)), 0);
        assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &deadline, sizeof(deadline)), 0);
        assert_int_equal(connect(fd, (const struct sockaddr *)&to, sizeof(to)), 0);
        c->fd[node] = fd;
    }
    return c->fd[node];
}

struct kafka_header kafka_client_send(struct kafka_client *c, unsigned node, int key, int version,
                                      const void *request)
{
    struct kafka_header header = {(int16_t)key, (int16_t)version, ++c->correlation, "test"};
    struct error err = {0};
    struct bytes frame;
    bytes_init(&frame, MEMORY_MAX);
    assert_int_equal(kafka_encode_request(&header, request, &frame, &err), 0);
    for (size_t at = 0; at < frame.len;) {
        ssize_t n = send(socket_of(c, node), frame.data + at, frame.len - at, MSG_NOSIGNAL);
        if (n < 0 && (errno == EPIPE || errno == ECONNRESET)) {
            break; /* kafka_client_receive reports it */
        }
        assert_true(n > 0);
        at += (size_t)n;
    }
    bytes_close(&frame);
    return header;
}

static bool receive_all(int fd, uint8_t *to, size_t len)
{
    for (size_t at = 0; at < len;) {
        ssize_t n = recv(fd, to + at, len - at, 0);
        if (n == 0 || (n < 0 && errno == ECONNRESET)) {
            return false;
        }
        assert_true(n > 0 || errno == EINTR);
        at += n > 0 ? (size_t)n : 0;
    }
    return true;
}

void *kafka_client_receive(struct kafka_client *c, unsigned node, struct kafka_header header)
{
    uint8_t size[4];
    struct cursor in;
    struct error err = {0};
    void *response = NULL;
    if (!receive_all(c->fd[node], size, sizeof(size))) {
        kafka_client_disconnect(c, node);
        return NULL;
    }
    uint8_t *frame = kafka_arena_alloc(&c->arena, load_be32(size), 1);
    assert_non_null(frame);
    assert_true(receive_all(c->fd[node], frame, load_be32(size)));
    cursor_init(&in, frame, load_be32(size));
    if (kafka_decode_response(&header, &in, &c->arena, &response, &err) != 0) {
        fail_msg("%s", err.text);
    }
    return response;
}

void *kafka_client_ask(struct kafka_client *c, unsigned node, int key, int version,
                       const void *request)
{
    void *response =
        kafka_client_receive(c, node, kafka_client_send(c, node, key, version, request));
    assert_non_null(response);
    return response;
}

void kafka_client_pause(unsigned *n_pauses)
{
    assert_true(++*n_pauses < DEADLINE_S * (1000000u / PAUSE_US));
    (void)usleep(PAUSE_US);
}

static const struct kafka_metadata_response_topic *describe(struct kafka_client *c, unsigned node,
                                                            const char *topic)
{
    struct kafka_metadata_request_topic asked = {.name = topic};
    struct kafka_metadata_request request = {.topics = &asked, .n_topics = 1};
    const struct kafka_metadata_response *response =
        kafka_client_ask(c, node, KAFKA_API_METADATA, 12, &request);
    assert_int_equal(response->n_topics, 1);
    return &response->topics[0];
}

unsigned kafka_client_leader(struct kafka_client *c, const char *topic, int32_t partition,
                             int32_t *ret_epoch)
{
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        for (unsigned i = 0; i < HARNESS_NODES; i++) {
            const struct kafka_metadata_response_topic *t =
                c->h->broker[i] != NULL ? describe(c, i, topic) : NULL;
            if (t == NULL || t->n_partitions <= (size_t)partition ||
                t->partitions[partition].leader_id != (int32_t)(i + 1) * 16) {
                continue;
            }
            if (ret_epoch != NULL) {
                *ret_epoch = t->partitions[partition].leader_epoch;
            }
            return i;
        }
    }
}

struct kafka_uuid kafka_client_create(struct kafka_client *c, const char *topic, int32_t partitions,
                                      const char *const *settings)
{
    struct kafka_create_topics_request_config configs[8];
    struct kafka_create_topics_request_topic asked = {
        .name = topic, .num_partitions = partitions, .replication_factor = -1, .configs = configs};
    struct kafka_create_topics_request request = {
        .topics = &asked, .n_topics = 1, .timeout_ms = 60000};
    for (; settings != NULL && settings[0] != NULL; settings += 2) {
        configs[asked.n_configs++] =
            (struct kafka_create_topics_request_config){settings[0], settings[1]};
    }
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        const struct kafka_create_topics_response *response =
            kafka_client_ask(c, 0, KAFKA_API_CREATE_TOPICS, 7, &request);
        int16_t error = response->topics[0].error_code;
        if (error == KAFKA_NONE || error == KAFKA_TOPIC_ALREADY_EXISTS) {
            break;
        }
        if (error != KAFKA_REQUEST_TIMED_OUT && error != KAFKA_NOT_CONTROLLER) {
            fail_msg("CreateTopics: %d %s", error, response->topics[0].error_message);
        }
    }
    return describe(c, kafka_client_leader(c, topic, 0, NULL), topic)->topic_id;
}

void kafka_client_delete(struct kafka_client *c, const char *topic)
{
    struct kafka_delete_topics_request_topic asked = {.name = topic};
    struct kafka_delete_topics_request request = {
        .topics = &asked, .n_topics = 1, .timeout_ms = 60000};
    for (unsigned pauses = 0;; kafka_client_pause(&pauses)) {
        const struct kafka_delete_topics_response *response =
            kafka_client_ask(c, 0, KAFKA_API_DELETE_TOPICS, 6, &request);
        int16_t error = response->responses[0].error_code;
        if (error == KAFKA_NONE || error == KAFKA_UNKNOWN_TOPIC_OR_PARTITION) {
            break;
        }
    }
    for (unsigned i = 0, pauses = 0; i < HARNESS_NODES; i++) {
        while (c->h->broker[i] != NULL && describe(c, i, topic)->n_partitions > 0) {
            kafka_client_pause(&pauses);
        }
    }
}
