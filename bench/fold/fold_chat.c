/* CPU time of folding chat messages into a new store. The messages are the same in each run, so the
 * printed hash of the view must be the same for all versions of the program at one rules level.
 *
 * usage: fold_chat busy|full|many|quiet|rebuild MESSAGES FOLDER */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "log/batch.h"
#include "proto/chat.pb-c.h"
#include "proto/messages.h"
#include "proto/rules.pb-c.h"
#include "views/chat/chat.h"

#define PARTITIONS     8
#define BATCH_MAX      4096
#define RECORD_MAX     256
#define START_MS       1700000000000LL
#define MESSAGES_PER_S 17000

struct load {
    const char *name;
    unsigned rooms, users;
    unsigned rooms_per_user; /* 0: each message goes to any room */
    unsigned batch;          /* records of one partition */
};

static const struct load loads[] = {
    /* A node that follows the log during `scale.chat_rate`. */
    {"busy", .rooms = 200, .users = 1500, .rooms_per_user = 16, .batch = 16},
    /* Rooms that are full after 220,000 messages, so that each further one removes an old one. */
    {"full", .rooms = 20, .users = 20000, .rooms_per_user = 1, .batch = 16},
    /* Rooms that are just busy enough for blocks. */
    {"many", .rooms = 1500, .users = 45000, .rooms_per_user = 1, .batch = 16},
    /* Rooms with three messages a second, from regulars. */
    {"quiet", .rooms = 5000, .users = 50000, .rooms_per_user = 1, .batch = 16},
    /* Nearly every message is its author's first in the room, and is kept for replays. */
    {"rebuild", .rooms = 5000, .users = 200000, .batch = BATCH_MAX},
};

struct partition {
    int64_t next;
    unsigned n;
    struct batch_record records[BATCH_MAX];
    uint8_t values[BATCH_MAX][RECORD_MAX];
};

static struct views *views;
static struct partition partitions[PARTITIONS];
static double feeding_us;

static double cpu_us(clockid_t clock)
{
    struct timespec t;
    (void)clock_gettime(clock, &t);
    return (double)t.tv_sec * 1e6 + (double)t.tv_nsec / 1e3;
}

static void must(int rc, const struct error *err)
{
    if (rc != 0) {
        (void)fprintf(stderr, "fold_chat: %s\n", err->text);
        exit(1);
    }
}

static uint32_t next_random(void)
{
    static uint64_t state = 1;
    state = state * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(state >> 32);
}

static void feed(uint32_t number)
{
    struct partition *p = &partitions[number];
    struct error err;
    double began_us = cpu_us(CLOCK_THREAD_CPUTIME_ID);
    must(views_feed(views, VIEW_CHAT, number, p->records, p->n, &err), &err);
    feeding_us += cpu_us(CLOCK_THREAD_CPUTIME_ID) - began_us;
    p->n = 0;
}

static void append(struct partition *p, const char *key, const ProtobufCMessage *m, int64_t ms)
{
    p->records[p->n] = (struct batch_record){
        .offset = LOG_OFFSET(p->next++),
        .timestamp_ms = ms,
        .key = (const uint8_t *)key,
        .key_len = key != NULL ? (int32_t)strlen(key) : -1,
        .value = p->values[p->n],
        .value_len = (int32_t)protobuf_c_message_pack(m, p->values[p->n]),
    };
    p->n++;
}

/* Returns the partition. */
static uint32_t append_message(const struct load *load, unsigned number)
{
    char room[24], user[24], nonce[24], text[80];
    unsigned author = number % load->users;
    unsigned channel = number;
    if (load->rooms_per_user > 0) {
        channel = author + number / load->users % load->rooms_per_user;
    } else {
        author = next_random() % load->users;
    }
    (void)snprintf(room, sizeof(room), "channel%u", channel % load->rooms);
    (void)snprintf(user, sizeof(user), "viewer%u", author);
    (void)snprintf(nonce, sizeof(nonce), "%08x%08x", next_random(), number);
    (void)snprintf(text, sizeof(text), "what a lovely evening, said number %u", next_random());
    Weir__ChatMessage message = WEIR__CHAT_MESSAGE__INIT;
    Weir__ChatRecord record = WEIR__CHAT_RECORD__INIT;
    message.user = message.display_name = user;
    message.text = text;
    message.nonce = nonce;
    record.room = room;
    record.body_case = WEIR__CHAT_RECORD__BODY_MESSAGE;
    record.message = &message;
    uint32_t partition = chat_partition(views, room);
    append(&partitions[partition], NULL, &record.base, START_MS + number * 1000LL / MESSAGES_PER_S);
    return partition;
}

static void fold(const struct load *load, unsigned messages)
{
    Weir__ViewRules rules = WEIR__VIEW_RULES__INIT;
    rules.level = VIEW_RULES_NEWEST;
    for (uint32_t i = 0; i < PARTITIONS; i++) {
        append(&partitions[i], VIEW_RULES_KEY, &rules.base, START_MS);
    }
    for (unsigned i = 0; i < messages; i++) {
        uint32_t partition = append_message(load, i);
        if (partitions[partition].n == load->batch) {
            feed(partition);
        }
    }
    for (uint32_t i = 0; i < PARTITIONS; i++) {
        feed(i);
    }
}

static void count_rejected(void *data, const struct view_event *event)
{
    *(unsigned *)data += event->verdict != VERDICT_OK;
}

static void run(const struct load *load, unsigned messages, const char *folder)
{
    static const uint32_t counts[VIEW_TOPICS] = {[VIEW_CHAT] = PARTITIONS};
    unsigned rejected = 0;
    struct view_listener listener = {.data = &rejected, .event = count_rejected};
    struct error err;
    uint8_t hash[32];
    must(views_open_detached(NULL, folder, counts, &views, &err), &err);
    views_listen(views, VIEW_CHAT, &listener);
    fold(load, messages);
    views_unlisten(&listener);
    must(views_hash(views, VIEW_CHAT, 0, hash, &err), &err);
    views_close(views, NULL, NULL);
    double others_us = cpu_us(CLOCK_PROCESS_CPUTIME_ID) - cpu_us(CLOCK_THREAD_CPUTIME_ID);
    printf("fold.chat.%s.front %.1f us/message\n", load->name, feeding_us / messages);
    printf("fold.chat.%s.background %.1f us/message\n", load->name, others_us / messages);
    printf("fold.chat.%s.rejected %u messages\n", load->name, rejected);
    printf("fold.chat.%s.hash %016llx of_partition_0\n", load->name,
           (unsigned long long)load_be64(hash));
}

int main(int argc, char **argv)
{
    unsigned messages = argc == 4 ? (unsigned)strtoul(argv[2], NULL, 10) : 0;
    for (size_t i = 0; messages > 0 && i < sizeof(loads) / sizeof(loads[0]); i++) {
        if (strcmp(argv[1], loads[i].name) == 0) {
            run(&loads[i], messages, argv[3]);
            return 0;
        }
    }
    (void)fprintf(stderr, "usage: fold_chat busy|full|many|quiet|rebuild MESSAGES FOLDER\n");
    return 2;
}
