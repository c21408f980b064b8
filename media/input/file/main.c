/* The process `weir convert`. It has no files, and reads the upload from its node. */
#include <libavutil/cpu.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/system/resources.h"
#include "media/input/file/convert.h"
#include "media/input/file/metadata.h"
#include "media/input/file/probe.h"
#include "media/input/file/reencode.h"
#include "media/sandbox.h"

#define LOWEST_NICE 19
#define THREADS_MAX 4U
#define ARENAS_MAX  2
/* Pictures and sound are read by themselves, and each reader may jump between two places. */
#define KEPT_PIECES 6

struct reader {
    int fd;
    uint64_t n_reads;
    struct kept {
        struct bytes frame;
        struct file_range range;
        uint64_t last_read;
    } kept[KEPT_PIECES];
};

/* Without the node, the work is useless. */
static void require(bool condition)
{
    if (!condition) {
        _exit(1);
    }
}

static void receive_bytes(int fd, struct bytes *in, size_t n)
{
    uint8_t *to = bytes_reserve(in, n);
    require(to != NULL && sandbox_move(fd, to, n, false));
    in->len += n;
}

static struct wire_frame receive(int fd, struct bytes *in)
{
    struct wire_frame f = {0};
    bytes_reset(in);
    receive_bytes(fd, in, WIRE_HEADER_SIZE);
    require(wire_peek(in->data, in->len, &f, NULL) == 1);
    receive_bytes(fd, in, f.len);
    require(wire_next(in->data, in->len, &f, NULL) == 1);
    return f;
}

static bool has(const struct kept *k, uint64_t offset)
{
    return offset >= k->range.offset && offset - k->range.offset < k->range.len;
}

static void fetch(int fd, uint64_t offset, struct kept *k)
{
    bytes_reset(&k->frame);
    file_put_range(&k->frame, FILE_READ, &(struct file_range){.offset = offset});
    require(bytes_error(&k->frame) == 0 && sandbox_move(fd, k->frame.data, k->frame.len, true));
    const struct wire_frame f = receive(fd, &k->frame);
    require(f.type == FILE_PIECE && file_get_range(&f, &k->range) == 0 && has(k, offset));
}

static struct file_range read_piece(void *data, uint64_t offset)
{
    struct reader *r = data;
    struct kept *best = r->kept;
    for (struct kept *k = r->kept; k < r->kept + KEPT_PIECES && !has(best, offset); k++) {
        if (has(k, offset) || k->last_read < best->last_read) {
            best = k;
        }
    }
    if (!has(best, offset)) {
        fetch(r->fd, offset, best);
    }
    best->last_read = ++r->n_reads;
    return best->range;
}

static void reply_to_probe(int fd, const struct wire_frame *f)
{
    struct file_range probe;
    struct error err = {0};
    struct bytes out;
    require(file_get_range(f, &probe) == 0);
    bytes_init(&out, WIRE_PAYLOAD_MAX);
    if (file_probe(&probe, &err) == 0) {
        wire_put_empty(&out, WIRE_END);
    } else {
        file_put_refusal(&out, err.text);
    }
    require(bytes_error(&out) == 0 && sandbox_move(fd, out.data, out.len, true));
    bytes_close(&out);
}

static int confine(unsigned long memory_bytes, struct error *err)
{
    struct resources resources;
    int rc = input_libraries_load(err);
    if (rc != 0) {
        return rc;
    }
    resources_read(&resources);
    av_cpu_force_count((int)MIN(resources_threads(&resources), THREADS_MAX));
    av_log_set_level(AV_LOG_QUIET);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)mallopt(M_ARENA_MAX, ARENAS_MAX);
    return sandbox_enter(PROCESS_FD, memory_bytes, err);
}

static int add_rendition(const char *name)
{
    struct reencode *r = NULL;
    struct bytes in;
    bytes_init(&in, WIRE_PAYLOAD_MAX);
    int rc = reencode_new(name, PROCESS_FD, &r);
    while (rc == 0) {
        const struct wire_frame f = receive(PROCESS_FD, &in);
        rc = reencode_take(r, &f);
    }
    return MIN(rc, 0);
}

int file_convert_main(unsigned long memory_bytes, const char *argument)
{
    const bool is_probe = argument != NULL && strcmp(argument, FILE_PROBE_ARGUMENT) == 0;
    struct reader reader = {.fd = PROCESS_FD};
    struct error err = {0};
    struct file_job job;
    for (unsigned i = 0; i < KEPT_PIECES; i++) {
        bytes_init(&reader.kept[i].frame, WIRE_PAYLOAD_MAX);
    }
    /* A request waits for a probe. Inside the sandbox, the priority can't change. */
    if (!is_probe) {
        (void)setpriority(PRIO_PROCESS, 0, LOWEST_NICE);
    }
    if (argument == NULL) {
        file_metadata_load_code_pages();
    }
    if (confine(memory_bytes, &err) != 0) {
        (void)fprintf(stderr, "weir convert: %s\n", err.text);
        _exit(FILE_EXIT_UNFIT);
    }
    if (argument != NULL && !is_probe) {
        _exit(add_rendition(argument) != 0);
    }
    const struct wire_frame f = receive(PROCESS_FD, &reader.kept[0].frame);
    if (f.type == FILE_PROBE) {
        reply_to_probe(PROCESS_FD, &f);
        _exit(0);
    }
    require(f.type == FILE_JOB && file_get_job(&f, &job) == 0);
    const struct file_source source = {job.length, &reader, read_piece};
    _exit(file_convert(&source, &job, PROCESS_FD) != 0); /* exit handlers may violate the sandbox */
}
