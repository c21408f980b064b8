/* Generated files of many layouts. The converter keeps what ffmpeg plays, and reports the rest. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <libavutil/intreadwrite.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "converted.h"
#include "media/input/file/metadata.h"
#include "media/input/file/probe.h"
#include "media/input/file/reencode.h"

#define LOST(kind) (1U << FILE_LOSS_##kind)
#define SYNC_MS    50
#define MIB        (1U << 20)

#define SHORT          "film 2.4 0 "
#define LONG           "film 6 0 "
#define X264           " -c:v libx264 -preset veryfast -g 25 -sc_threshold 0 -b_strategy 0 "
#define TWO_TRACKS     SHORT "-f lavfi -i anullsrc=cl=mono:r=48000:d=2.4 -map 0 -map 2 -map 1 " X264
#define NOISE(seconds) "ff -f lavfi -i anoisesrc=d=" #seconds ":seed=1 -f s16le - "
#define TEXTS                                                                                      \
    "printf '1\\n00:00:01,200 --> 00:00:01,900\\n<i>Tom</i> & Zoë,\\n1 < 2\\n' >a.srt;"            \
    "printf ';FFMETADATA1\\ntitle=Fête\\n' >tags; for n in 0 1; do printf "                        \
    "\"[CHAPTER]\\nTIMEBASE=1/1\\nSTART=$n\\nEND=$((n+1))\\ntitle=Act $n\\n\" >>tags; done;" SHORT \
    "-i a.srt -i tags -map 0 -map 1 -map 2 -map_metadata 3 -metadata:s:s language=ger "            \
    "-metadata creation_time=2001-09-09T01:46:40Z" X264
#define ALL_TEXTS                                                                                  \
    "tags 1000000000 Fête\naudio 1 \ncue de 1+700 Tom & Zoë,\n1 < 2\n"                             \
    "chapter 0 Act 0\nchapter 1 Act 1\n"

struct layout {
    const char *name;
    const char *command; /* the name is its last word */
    void (*edit)(struct bytes *file);
    const char *after;     /* a command that changes the file $f */
    const char *reference; /* ffmpeg plays this file instead */
    bool lacks_video, lacks_audio, resumes, is_left_silent;
    uint8_t audio_track;
    unsigned losses;
    const char *texts;
};

/* --- What ffmpeg can't write --- */

static size_t box_at(const struct bytes *file, const char *type)
{
    size_t at = file->len - 4;
    while (at > 4 && memcmp(file->data + at, type, 4) != 0) {
        at--;
    }
    assert_true(at > 4);
    return at - 4;
}

/* The box `wave` becomes `pcmC`. It overwrites the longer fields of QuickTime's version 1. */
static void to_iso_pcm(struct bytes *file)
{
    uint8_t *entry = file->data + box_at(file, "stsd") + 16;
    const bool is_float = entry[4] == 'f';
    const uint8_t is_little = file->data[box_at(file, "enda") + 9];
    const uint8_t config[] = {'p', 'c', 'm', 'C', 0, 0, 0, 0, is_little, is_float ? 32 : 24};
    memcpy(entry + 4, is_float ? "fpcm" : "ipcm", 4);
    entry[17] = 0;
    AV_WB32(entry + 36, AV_RB32(entry) - 36);
    memcpy(entry + 40, config, sizeof(config));
}

/* Makes the subtitles of an MKV file bitmaps, by name. */
static void to_bitmaps(struct bytes *file)
{
    uint8_t *codec = memmem(file->data, file->len, "S_TEXT/UTF8", 11);
    assert_non_null(codec);
    memcpy(codec, "S_HDMV/PGS", 11);
}

/* Keeps the headers of the first key frame, so that only a decoder notices. */
static void damage_slice(struct bytes *file)
{
    uint8_t *nal = file->data + box_at(file, "mdat") + 8;
    while ((nal[4] & 0x1f) != 5) {
        nal += 4 + AV_RB32(nal);
    }
    const size_t half = AV_RB32(nal) / 2;
    memset(nal + 4 + half, 0, half);
}

/* --- Layouts --- */

#define WHOLE "film 4 0" X264 "whole.mp4;"
#define DV    "film 1.2 0 -s 720x576 -ac 2 "

static struct layout layouts[] = {
    {"xvid.avi", .command = SHORT "-c:v mpeg4 -bf 2 -c:a mp3", .resumes = true},
    {"h264.avi", .command = SHORT X264 "-c:a pcm_s16le", .resumes = true},
    {"divx3.avi", .command = SHORT "-c:v msmpeg4 -c:a adpcm_ms"},
    {"palette.avi", .command = SHORT "-c:v rawvideo -pix_fmt pal8 -c:a pcm_u8"},
    {"piped.avi", .command = SHORT "-c:v mjpeg -c:a ac3 -f avi - >"},
    {"tape.dv", .command = DV},
    {"dvd.vob", .command = SHORT "-bf 2 -c:a ac3 -ac 6", .resumes = true},
    {"lpcm.vob", .command = SHORT "-c:a pcm_dvd -ac 2"},
    {"vcd.mpg", .command = SHORT},
    {"editor.wmv", .command = SHORT "-c:v wmv2", .resumes = true},
    {"obs.flv", .command = SHORT X264 "-c:a aac"},
    {"flash.flv", .command = SHORT "-ar 22050 -c:a nellymoser"},
    {"theora.ogv", .command = SHORT},
    {"real.rm", .command = SHORT},
    {"ffv1.mkv", .command = SHORT "-c:v ffv1 -c:a flac -ac 6"},
    {"vp9.webm", .command = SHORT "-deadline realtime"},
    {"trimmed.mp4", .command = LONG X264 "a.mp4; ff -ss 0.5 -i a.mp4 -t 3 -c copy"},
    {"faster.mkv",
     .command = "film 8 0 -an -r 50 -vf "
                "\"settb=1/50,setpts='3*min(N,50)+clip(N-50,0,110)+4*max(N-160,0)'\" -fps_mode vfr "
                "-c:v mjpeg",
     .lacks_audio = true},
    {"talk.wav", .command = SHORT "-metadata date=2001-09-09", .lacks_video = true,
     .texts = "tags 1000036800 \n"},
    {"western.avi", .command = SHORT "-metadata 'title=Gr\374\337e aus K\366ln'",
     .texts = "tags 0 Grüße aus Köln\n"},
    {"described.mp4",
     .command = SHORT "-metadata description=Ribs -metadata 'synopsis= Ribs,\r\nbent\001.\n'" X264,
     .texts = "description 12 Ribs,\nbent .\n"},
    {"long_description.mkv", .command = SHORT "-metadata description=$(printf %06000d 0)" X264,
     .texts = "description 5000 "},
    {"covered.mkv",
     .command = "ff -f lavfi -i testsrc2 -frames:v 1 cover.jpg;" SHORT
                "-attach cover.jpg -metadata:s:t mimetype=image/jpeg" X264,
     .texts = "cover\n"},
    {"cyrillic.wav",
     .command = SHORT "-metadata \"title=$(echo Новый год | iconv -f utf-8 -t cp1251)\"",
     .lacks_video = true, .texts = "tags 0 Новый год\n"},
    {"piped.wav", .command = SHORT "-f wav - >", .lacks_video = true},
    {"concert.flac", .command = SHORT "-vn -metadata date=2001-09-09T03:46:40+0200",
     .lacks_video = true, .texts = "tags 1000000000 \n"},
    {"talk.opus", .command = SHORT "-metadata title=Talk -metadata date=2001", .lacks_video = true,
     .texts = "tags 978350400 Talk\n"},
    {"talk.aiff", .command = SHORT "-vn", .lacks_video = true},
    {"radio.aac", .command = SHORT, .lacks_video = true},
    {"late.mp3", .command = SHORT "-vn a.mp3;" NOISE(3) "| cat - a.mp3 >", .reference = "a.mp3",
     .lacks_video = true},
    {"ipcm.mp4", .command = SHORT "-c:a pcm_s24le -ac 2 a.mov; cp a.mov", .edit = to_iso_pcm,
     .reference = "a.mov"},
    {"fpcm.mp4", .command = SHORT "-c:a pcm_f32be a.mov; cp a.mov", .edit = to_iso_pcm,
     .reference = "a.mov"},

    /* The start does not describe the rest. */
    {"other_pids.ts",
     .command =
         WHOLE "film 2 0" X264 "a.ts; film 2 50" X264 "-mpegts_start_pid 512 b.ts; cat a.ts b.ts >",
     .reference = "whole.mp4"},
    {"other_codecs_and_back.ts",
     .command =
         LONG "a.mp4; film 2 0" X264
              "a.ts; film 2 50 -s 256x192 -c:a ac3 -mpegts_start_pid 512 b.ts; film 2 100" X264
              "c.ts; cat a.ts b.ts c.ts >",
     .reference = "a.mp4", .resumes = true},
    {"joined.vob", .command = WHOLE "film 2 0 a.vob; film 2 50 -c:a ac3 b.vob; cat a.vob b.vob >",
     .reference = "whole.mp4"},
    {"other_parameters.flv",
     .command = WHOLE "film 2 0" X264 "-c:a aac a.flv; film 2 50" X264
                      "-s 256x192 -c:a aac -ar 32000 b.flv; tail -c +14 b.flv | cat a.flv - >",
     .reference = "whole.mp4", .resumes = true},
    {"late_audio.ts", .command = "film 10 0" X264 "-af atrim=start=8.5 -c:a aac"},
    {"late_key.ts", .command = "film 10 0" X264 "-g 220 a.ts; tail -c +3761 a.ts >",
     .losses = LOST(VIDEO)},
    {"capture.ts", .command = LONG X264 "a.ts; tail -c +3000 a.ts | head -c -3000 >"},
    {"raw.h264", .command = SHORT X264, .lacks_audio = true},
    {"without_pts.mp4", .command = SHORT X264 "a.h264; ff -r 25 -i a.h264 -c copy",
     .lacks_audio = true, .resumes = true},

    /* The first audio track is silent. */
    {"two_mono.mxf", .command = SHORT "a.mp4;" TWO_TRACKS "-c:v mpeg2video", .reference = "a.mp4",
     .is_left_silent = true, .texts = "audio 1 \naudio 2 \n"},
    {"described.ts",
     .command =
         SHORT "a.mp4;" TWO_TRACKS "-metadata:s:a language=eng -disposition:a:0 visual_impaired",
     .reference = "a.mp4", .losses = LOST(AUDIO_TRACKS), .texts = "unused 1 en\naudio 2 en\n"},
    {"languages.mkv", .command = TWO_TRACKS "-metadata:s:a:1 language=fre",
     .losses = LOST(AUDIO_TRACKS), .texts = "audio 1 \nunused 2 fr\n"},
    {"chosen.mp4", .command = SHORT "a.mp4;" TWO_TRACKS, .reference = "a.mp4", .audio_track = 2,
     .losses = LOST(AUDIO_TRACKS)},
    {"programs.ts",
     .command = SHORT "a.mp4;" TWO_TRACKS "-map 0 -program st=0:st=2 -program st=1:st=3",
     .reference = "a.mp4", .losses = LOST(AUDIO_TRACKS) | LOST(VIDEO_TRACKS)},

    {"texts.mp4", .command = TEXTS "-c:s mov_text", .texts = ALL_TEXTS, .resumes = true},
    {"texts.mkv", .command = TEXTS "-c:s ass", .texts = ALL_TEXTS},
    {"braces.mkv",
     .command = "printf 'WEBVTT\\n\\n00:01.200 --> 00:01.900\\n{a} C:\\\\dir\\n' >a.vtt;" SHORT
                "-i a.vtt -c:s copy" X264,
     .texts = "cue und 1+700 {a} C:\\dir\n"},
    {"one_language.mkv", .command = TEXTS "-map 2 -c:s srt", .texts = ALL_TEXTS,
     .losses = LOST(SUBTITLE_TRACKS)},
    {"bitmaps.mkv", .command = TEXTS "-c:s srt", .edit = to_bitmaps,
     .losses = LOST(SUBTITLE_TRACKS)},

    {"half.mp4", .command = LONG X264 "-movflags faststart", .after = "halve $f",
     .losses = LOST(END)},
    {"half.mkv", .command = LONG X264, .after = "halve $f", .losses = LOST(END)},
    {"half.avi", .command = LONG, .after = "halve $f", .losses = LOST(END)},
    {"half.wmv", .command = LONG, .after = "halve $f", .losses = LOST(END)},
    {"half.flv", .command = LONG X264 "-c:a aac", .after = "halve $f", .losses = LOST(END)},
    {"half.wav", .command = LONG, .after = "halve $f", .lacks_video = true, .losses = LOST(END)},
    {"half.mp3", .command = LONG "-vn", .after = "halve $f", .lacks_video = true,
     .losses = LOST(END)},
    {"hole.mp4", .command = LONG X264, .after = "erase $f 35 15", .resumes = true,
     .losses = LOST(VIDEO) | LOST(AUDIO)},
    {"hole.ts", .command = LONG X264, .after = "erase $f 40 15",
     .losses = LOST(VIDEO) | LOST(AUDIO)},
    {"hole.mkv", .command = LONG X264 "-c:a ac3", .after = "erase $f 40 15",
     .losses = LOST(VIDEO) | LOST(AUDIO)},
};

static void assert_near(const char *what, double value, double wanted, double slack)
{
    if (fabs(value - wanted) > slack) {
        fail_msg("%s is %.0f, not %.0f", what, value, wanted);
    }
}

static void generate(const struct layout *l)
{
    shell("f=%s; %s $f; %s", l->name, l->command, l->after != NULL ? l->after : "");
    struct bytes file = file_bytes(l->name);
    if (l->edit != NULL) {
        l->edit(&file);
        file_write(l->name, &file);
    }
    for (size_t n = 1; n < MIN(file.len, 2 * MIB); n *= 5) {
        assert_int_equal(file_probe(&(struct file_range){file.len, file.data, n}, NULL), 0);
    }
    bytes_close(&file);
}

static void compare(const struct layout *l, const struct played *ours, const struct played *theirs)
{
    int previous_ms = -1;
    assert_true(l->lacks_video || theirs->n_frames >= 25);
    if ((l->losses & LOST(VIDEO)) != 0) { /* damaged frames show any number */
        assert_near("the number of frames", ours->n_frames, theirs->n_frames, 3);
    }
    for (unsigned n = 1; (l->losses & LOST(VIDEO)) == 0 && n <= UINT8_MAX; n++) {
        if (theirs->frame_ms[n] >= 0 && ours->frame_ms[n] <= previous_ms) {
            fail_msg("frame %u is missing, or out of order", n);
        }
        previous_ms = ours->frame_ms[n];
    }
    const double energy = theirs->energy[0] + theirs->energy[1];
    assert_near("the tone's duration", ours->tone_ms, theirs->tone_ms, SYNC_MS);
    assert_near("the energy", ours->energy[0] + ours->energy[1], energy, 1 + energy / 10);
    assert_near("the left energy", ours->energy[0], l->is_left_silent ? 0 : ours->energy[1],
                1 + energy / 10);
    /* Frame 27 follows the tone's start by 40 ms. Some muxers lose that relation. */
    if (theirs->frame_ms[27] > 0 && theirs->tone_ms > 0) {
        const int offset = ours->frame_ms[27] - 40 - ours->tone_start_ms;
        if (abs(offset) > SYNC_MS) {
            assert_near("the video's delay", offset,
                        theirs->frame_ms[27] - 40 - theirs->tone_start_ms, SYNC_MS);
        }
    }
}

static void layout__keeps_what_ffmpeg_plays(void **state)
{
    const struct layout *l = *state;
    generate(l);
    const struct converted c = convert(l->name, l->audio_track, l->resumes);
    if (strstr(c.texts, "refusal") != NULL ||
        (l->texts != NULL && strstr(c.texts, l->texts) == NULL)) {
        fail_msg("%s", c.texts);
    }
    const char *reference = l->reference != NULL ? l->reference : l->name;
    const struct played ours = play("out.mp4", !l->lacks_video, !l->lacks_audio);
    const struct played theirs = play(reference, !l->lacks_video, !l->lacks_audio);
    assert_int_equal(c.loss_bits, l->losses);
    compare(l, &ours, &theirs);
    if ((l->losses & LOST(END)) != 0) {
        assert_near("the stated end", c.losses.of[FILE_LOSS_END].end_ms, 6000, 400);
    }
    if (l->after != NULL && (l->losses & LOST(VIDEO)) != 0) {
        assert_near("the lost video", c.losses.of[FILE_LOSS_VIDEO].amount,
                    6000 - 40 * ours.n_frames, 400);
    }
}

/* Whether the second half can be read depends on the version of FFmpeg. */
static void other_codec_on_the_same_pid__is_kept_or_reported(void **state)
{
    (void)state;
    shell("film 2 0 a.ts; film 2 50" X264 "b.ts; cat a.ts b.ts >same_pid.ts");
    const struct file_losses lost = convert("same_pid.ts", 0, false).losses;
    assert_near("the lost video", lost.of[FILE_LOSS_VIDEO].amount + lost.of[FILE_LOSS_END].amount,
                4000 - 40 * play("out.mp4", true, false).n_frames, 400);
}

static void damage_inside_a_frame__is_reported_until_the_next_key_frame(void **state)
{
    static const char *const copied_and_encoded[] = {"yuv420p", "yuv444p"};
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        shell(SHORT X264 "-an -vf noise=alls=30 -pix_fmt %s slice.mp4", copied_and_encoded[i]);
        struct bytes file = file_bytes("slice.mp4");
        damage_slice(&file);
        file_write("slice.mp4", &file);
        bytes_close(&file);
        const struct file_losses lost = convert("slice.mp4", 0, true).losses;
        assert_near(copied_and_encoded[i], lost.of[FILE_LOSS_VIDEO].amount, 1000, SYNC_MS);
    }
}

static void other_files__are_refused_by_their_first_bytes(void **state)
{
    static const struct {
        const char *command, *reason;
    } cases[] = {
        {NOISE(12) ">", "format"},
        {"head -c 1100000 /dev/zero >", "format"},
        {"yes Minutes of the meeting | head -c 1100000 >", "format"},
        {"printf 'PK\\3\\4 and some files' >", "format"},
        {SHORT "-f yuv4mpegpipe", "format"},
        {SHORT "-c:v asv1 -f avi", "codec the codec asv1"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct error err = {0};
        shell("%s other", cases[i].command);
        struct bytes file = file_bytes("other");
        const struct file_range probe = {UINT32_MAX, file.data, MIN(file.len, MIB)};
        assert_int_equal(file_probe(&probe, &err), FILE_REFUSED);
        assert_memory_equal(err.text, cases[i].reason, strlen(cases[i].reason));
        assert_non_null(strstr(convert("other", 0, false).texts, err.text));
        bytes_close(&file);
    }
}

static void timing__keeps_the_rate_of_a_damaged_file(void **state)
{
    (void)state;
    shell(LONG X264 "-pix_fmt yuv422p -c:a flac gap.mkv; erase gap.mkv 40 10");
    assert_true((convert("gap.mkv", 0, false).loss_bits & LOST(VIDEO)) != 0);
    shell("ffprobe -v fatal -show_streams out.mp4 | grep -qx r_frame_rate=25/1");
}

static struct file_range read_whole(void *data, uint64_t offset)
{
    const struct bytes *file = data;
    (void)offset;
    return (struct file_range){0, file->data, file->len};
}

/* The first frame of late.mp4 fills a segment. */
static struct bytes read_recording(void)
{
    struct bytes file = file_bytes("late.mp4");
    const struct file_source source = {file.len, &file, read_whole};
    const struct file_job job = {.length = file.len, .segment_ms = 300};
    FILE *out = fopen("frames", "wbe");
    assert_non_null(out);
    assert_int_equal(file_convert(&source, &job, fileno(out)), 0);
    assert_int_equal(fclose(out), 0);
    bytes_close(&file);
    return file_bytes("frames");
}

static struct bytes reencode_source(void)
{
    struct bytes frames = read_recording();
    struct reencode *r = NULL;
    struct wire_frame f;
    FILE *out = fopen("encoded", "wbe");
    assert_non_null(out);
    assert_int_equal(reencode_new("72p", fileno(out), &r), 0);
    for (size_t at = 0; wire_next(frames.data + at, frames.len - at, &f, NULL) == 1; at += f.size) {
        if (f.type == WIRE_RENDITION || f.type == WIRE_PART || f.type == WIRE_END) {
            assert_int_equal(reencode_take(r, &f), f.type == WIRE_END);
        }
    }
    reencode_free(r);
    bytes_close(&frames);
    assert_int_equal(fclose(out), 0);
    return file_bytes("encoded");
}

static void timing__has_b_frames_after_a_lead_in(void **state)
{
    struct wire_rendition rendition;
    struct wire_part part;
    struct wire_frame f;
    struct bytes mp4;
    (void)state;
    shell("ff -f lavfi -i testsrc2=s=128x96:r=25:d=3 -vf \"select='not(between(n,1,7))'\" "
          "-fps_mode passthrough" X264 "-bf 0 -force_key_frames 0.32 late.mp4");
    struct bytes frames = reencode_source();
    bytes_init(&mp4, MIB);
    for (size_t at = 0; wire_next(frames.data + at, frames.len - at, &f, NULL) == 1; at += f.size) {
        if (f.type == WIRE_RENDITION && mp4.len == 0 && wire_get_rendition(&f, &rendition) == 0) {
            bytes_put(&mp4, rendition.init, rendition.init_len);
        } else if (f.type == WIRE_PART && wire_get_part(&f, &part) == 0) {
            bytes_put(&mp4, part.data, part.len);
        }
    }
    file_write("out.mp4", &mp4);
    shell("ffprobe -v fatal -show_frames out.mp4 >list; grep -q pict_type=B list;"
          "test $(grep -c pict_type list) = 68");
    bytes_close(&mp4);
    bytes_close(&frames);
}

/* An argument selects tests by a pattern. The files of a failed run stay. */
int main(int argc, char **argv)
{
    enum { N_LAYOUTS = sizeof(layouts) / sizeof(layouts[0]) };
    char folder[] = "/tmp/weir-layouts-XXXXXX";
    struct CMUnitTest tests[N_LAYOUTS + 5] = {
        cmocka_unit_test(timing__keeps_the_rate_of_a_damaged_file),
        cmocka_unit_test(timing__has_b_frames_after_a_lead_in),
        cmocka_unit_test(damage_inside_a_frame__is_reported_until_the_next_key_frame),
        cmocka_unit_test(other_codec_on_the_same_pid__is_kept_or_reported),
        cmocka_unit_test(other_files__are_refused_by_their_first_bytes)};
    for (size_t i = 0; i < N_LAYOUTS; i++) {
        tests[i + 5] = (struct CMUnitTest){.name = layouts[i].name,
                                           .test_func = layout__keeps_what_ffmpeg_plays,
                                           .initial_state = &layouts[i]};
    }
    if (mkdtemp(folder) == NULL || chdir(folder) != 0 || input_libraries_load(NULL) != 0) {
        return 1;
    }
    file_metadata_load_code_pages();
    cmocka_set_test_filter(argc > 1 ? argv[1] : "*");
    int n_failed = cmocka_run_group_tests(tests, NULL, NULL);
    if (n_failed == 0) {
        shell("rm -r %s", folder);
    }
    return n_failed;
}
