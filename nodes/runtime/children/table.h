/* The kinds of sandboxed child processes. A node starts one as `weir VERB[:ARGUMENT]`.
 *
 * A row has the kind, the verb, the address space in MiB, the deadline in seconds (child.h), the
 * rank (base/system/oom.h), and the call of the main function. Only nodes/main.c, which sees all
 * layers, expands that call. */
#ifndef NODES_RUNTIME_CHILDREN_TABLE_H
#define NODES_RUNTIME_CHILDREN_TABLE_H

#define CHILD_TABLE(ROW)                                                                           \
    ROW(WORKER, "worker", 2048, 4, OOM_WORKER, media_worker_main(memory, argument))                \
    ROW(SRT, "srt", 3072, 10, OOM_SHARED, srt_receiver_main(memory))                               \
    ROW(WHIP, "whip", 3072, 10, OOM_SHARED, whip_receiver_main(memory))                            \
    ROW(PULL, "pull", 1536, 60, OOM_INPUT, puller_main(memory))                                    \
    ROW(SPLICE, "splice", 3072, 10, OOM_INPUT, splice_process_main(memory))                        \
    ROW(SOUND, "sound", 1024, 10, OOM_INPUT, sound_process_main(memory))                           \
    ROW(MP4, "mp4", 3072, 60, OOM_JOB, mp4_worker_main(memory))                                    \
    ROW(CONVERT, "convert", 2048, 1800, OOM_JOB, file_convert_main(memory, argument))              \
    ROW(HASHER, "hasher", 2048, 10, OOM_SHARED, hasher_main(memory))                               \
    ROW(CAPTIONS, "captions", 1024, 5, OOM_JOB, caption_file_main(memory, argument))               \
    ROW(UTTERANCES, "utterances", 1024, 10, OOM_JOB, speech_process_main(memory))                  \
    ROW(PICTURE, "picture", 1024, 5, OOM_JOB, media_picture_main(memory, picture_convert))         \
    ROW(LOGO, "logo", 1024, 5, OOM_JOB, media_picture_main(memory, logo_convert))                  \
    ROW(EMOTE, "emote", 1024, 5, OOM_JOB, media_picture_main(memory, emote_convert))               \
    ROW(AVATAR, "avatar", 1024, 5, OOM_JOB, media_picture_main(memory, artwork_convert_avatar))    \
    ROW(BANNER, "banner", 1024, 5, OOM_JOB, media_picture_main(memory, artwork_convert_banner))    \
    ROW(ALERT_SOUND, "alert-sound", 1536, 10, OOM_JOB, alert_sound_main(memory))                   \
    ROW(ALERT_IMAGE, "alert-image", 1024, 15, OOM_JOB,                                             \
        media_picture_main(memory, alert_image_convert))                                           \
    ROW(OFFLINE, "offline-picture", 1024, 5, OOM_JOB,                                              \
        media_picture_main(memory, artwork_convert_offline))

#define CHILD_ENUMERATOR(kind, ...) CHILD_##kind,
enum child_kind { CHILD_TABLE(CHILD_ENUMERATOR) CHILD_KINDS };

extern const struct child_row {
    const char *verb;
    unsigned memory_mib, deadline_s;
} child_table[CHILD_KINDS];

#endif
