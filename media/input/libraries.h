/* libsrt and libavformat, loaded by input processes alone. Linking them would add dozens of
 * libraries to every node, worker and command. */
#ifndef MEDIA_INPUT_LIBRARIES_H
#define MEDIA_INPUT_LIBRARIES_H

#include <libavformat/avformat.h>
#include <srt/srt.h>

#include "base/error.h"

/* clang-format off */
#define SRT_FUNCTIONS(X) \
    X(srt_startup) X(srt_setloglevel) X(srt_create_socket) X(srt_setsockflag) X(srt_getsockflag) \
    X(srt_bind_acquire) X(srt_listen) X(srt_listen_callback) X(srt_setrejectreason) X(srt_accept) \
    X(srt_recvmsg) X(srt_close) X(srt_getlasterror) X(srt_getlasterror_str) \
    X(srt_connect) X(srt_getrejectreason)
#define AV_FUNCTIONS(X) \
    X(av_find_input_format) \
    X(av_free) \
    X(av_log_set_level) \
    X(av_malloc) \
    X(av_packet_alloc) \
    X(av_packet_free) \
    X(av_packet_unref) \
    X(av_probe_input_format3) \
    X(av_read_frame) \
    X(avcodec_get_name) \
    X(avformat_alloc_context) \
    X(avformat_close_input) \
    X(avformat_find_stream_info) \
    X(avformat_get_class) \
    X(avformat_open_input) \
    X(avio_alloc_context) \
    X(avio_context_free)
/* clang-format on */

struct input_libraries {
#define X(name) __typeof__(name) *name;
    SRT_FUNCTIONS(X)
    AV_FUNCTIONS(X)
#undef X
};
extern struct input_libraries loaded;

/* Before the sandbox. WEIR_ENOTFOUND names what is missing. */
int input_libraries_load(struct error *err);

#endif
