/* A recording goes through the input to a worker in its sandbox. Lending and waiting must change
 * neither its output nor the frame at which that comes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "../../media/media_golden.h"
#include "base/process.h"
#include "media/sandbox.h"
#include "media/worker/worker.h"
#include "nodes/transcode/input.h"

struct run {
    unsigned lends_every; /* frame; 0: none */
    size_t slice;
    bool waits;
    struct input input;
    int fd;
    unsigned n_frames, n_writes, n_ranges, n_chunks;
    struct bytes output; /* parts and chunks, each behind the number of frames so far */
};

/* False: it was a DATE. */
static bool read_frame(struct run *r)
{
    static uint8_t bytes[1u << 20];
    struct wire_frame f;
    struct wire_part part;
    assert_true(sandbox_move(r->fd, bytes, WIRE_HEADER_SIZE, false));
    assert_int_equal(wire_peek(bytes, WIRE_HEADER_SIZE, &f, NULL), 1);
    assert_true(sandbox_move(r->fd, bytes + WIRE_HEADER_SIZE, f.len, false));
    assert_int_equal(wire_next(bytes, f.size, &f, NULL), 1);
    if (f.type == WIRE_DUE) {
        assert_int_equal(wire_get_due(&f, &r->input.due), 0);
    } else if (f.type == WIRE_CHUNK) {
        r->n_chunks++;
        bytes_put_le32(&r->output, r->n_frames);
        bytes_put(&r->output, bytes, f.size);
    } else if (f.type == WIRE_PART) {
        assert_int_equal(wire_get_part(&f, &part), 0);
        size_t size = wire_part_size(&part);
        r->n_ranges += part.n_ranges;
        bytes_put_le32(&r->output, r->n_frames);
        assert_int_equal(loan_gather(r->input.loan, &part, bytes_reserve(&r->output, size)), 0);
        r->output.len += size;
    }
    return f.type != WIRE_DATE;
}

static void on_frame(void *data, uint8_t type, const struct bytes *frame)
{
    struct run *r = data;
    struct bytes *out = &r->input.out;
    (void)type;
    r->n_frames++;
    r->input.lends = r->lends_every > 0 && r->n_frames % r->lends_every == 0;
    for (size_t at = 0; at < frame->len; at += r->slice) {
        assert_int_equal(input_put(&r->input, frame->data + at, MIN(r->slice, frame->len - at)), 0);
    }
    if (r->waits && input_can_wait(&r->input)) {
        return;
    }
    wire_put_date(out, &(struct wire_date){0}); /* it returns behind the output */
    assert_true(sandbox_move(r->fd, out->data, out->len, true));
    input_sent(&r->input);
    r->n_writes++;
    while (read_frame(r)) {}
}

static void play(struct run *r, const struct wire_start *start)
{
    int fds[2];
    struct bytes b;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
    input_init(&r->input, NULL);
    pid_t pid = fork();
    if (pid == 0) {
        dup2(fds[1], PROCESS_FD);
        dup2(pool_fd(loan_pool(r->input.loan)), PROCESS_SOCKET_FD);
        _exit(media_worker_main(2UL << 30, NULL));
    }
    close(fds[1]);
    r->fd = fds[0];
    bytes_init(&r->output, 1u << 20);
    bytes_init(&b, 1024);
    wire_put_start(&b, start);
    on_frame(r, WIRE_START, &b);
    golden_frames("rtmp_ffmpeg.bin", on_frame, r);
    bytes_reset(&b);
    wire_put_watch(&b, &(struct wire_watch){.wanted = 1, .repeated = 1});
    on_frame(r, WIRE_WATCH, &b);
    bytes_close(&b);
    close(r->fd);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    input_close(&r->input);
}

static void compare(const struct wire_start *start)
{
    struct run plain = {.slice = 65536};
    struct run runs[] = {{.lends_every = 1, .slice = 65536, .waits = true},
                         {.lends_every = 2, .slice = 7, .waits = true}};
    play(&plain, start);
    assert_true(plain.n_chunks >= 15);
    for (size_t i = 0; i < sizeof(runs) / sizeof(runs[0]); i++) {
        play(&runs[i], start);
        assert_true(runs[i].n_ranges > 10);
        assert_true(runs[i].n_writes < plain.n_writes * 2 / 3);
        assert_int_equal(runs[i].output.len, plain.output.len);
        assert_memory_equal(runs[i].output.data, plain.output.data, plain.output.len);
        bytes_close(&runs[i].output);
    }
    bytes_close(&plain.output);
}

static void input__changes_nothing_in_a_new_broadcast(void **state)
{
    (void)state;
    compare(&(struct wire_start){.part_ticks = 44820, .segment_ticks = 180000});
    compare(&(struct wire_start){
        .part_ticks = 38520, .segment_ticks = 180000, .planned = true, .has_even_parts = true});
}

static void input__changes_nothing_in_a_replay(void **state)
{
    (void)state;
    compare(&(struct wire_start){.part_ticks = 17820,
                                 .segment_ticks = 180000,
                                 .target_duration_ms = 2000,
                                 .next[0].part = 7});
}

static void input__changes_nothing_when_segments_end_between_key_frames(void **state)
{
    (void)state;
    compare(&(struct wire_start){
        .part_ticks = 44820, .segment_ticks = 45000, .target_duration_ms = 200});
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(input__changes_nothing_in_a_new_broadcast),
        cmocka_unit_test(input__changes_nothing_in_a_replay),
        cmocka_unit_test(input__changes_nothing_when_segments_end_between_key_frames),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
