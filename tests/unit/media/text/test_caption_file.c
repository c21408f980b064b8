/* Files with captions, as people save them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "../../nomem_countdown.h"
#include "base/text/strbuf.h"
#include "media/text/caption_file.h"
#include "media/text/entities.h"
#include "media/text/language.h"
#include "media/text/webvtt.h"

#define TIMES    "00:00:01,000 --> 00:00:02,500"
#define LATER    "00:00:03,000 --> 00:00:04,000"
#define BOTH     "1000-2500 a|3000-4000 b|"
#define N(array) (sizeof(array) / sizeof((array)[0]))

static struct code_pages all_pages;

/* The cues as "START-END TEXT|" and the skipped ones as "LINE:REASON|"; or the refusal. */
static const char *read_with(const struct code_pages *pages, const char *language,
                             struct cursor file)
{
    static char result[2048];
    struct strbuf b = strbuf_over(result, sizeof(result));
    struct caption_report r;
    struct bytes out;
    bytes_init(&out, CAPTION_REPORT_MAX);
    assert_int_equal(caption_file_convert(pages, language, file, &out), 0);
    assert_true(caption_report_parse(out.data, out.len, &r));
    assert_true(cue_list_valid(r.list.data, r.list.len));
    strbuf_put(&b, r.list.len == 0 ? r.note : "");
    for (struct cue cue; cue_take(&r.list, &cue);) {
        strbuf_printf(&b, "%d-%d %s|", (int)cue.start_ms, (int)cue.end_ms, cue.text);
    }
    for (uint32_t i = 0; i < caption_faults_listed(&r.faults); i++) {
        const struct caption_fault *f = &r.faults.listed[i];
        strbuf_printf(&b, "%u:%s|", f->line, cue_fault_texts[f->kind].reason);
    }
    if (r.faults.n > CAPTION_FAULTS_LISTED) {
        strbuf_printf(&b, "%u in all", r.faults.n);
    }
    bytes_close(&out);
    return result;
}

static const char *read_bytes(const char *language, const void *data, size_t len)
{
    return read_with(&all_pages, language, (struct cursor){.data = data, .len = len});
}

static const char *read_text(const char *text)
{
    return read_bytes("en", text, strlen(text));
}

static void file__has_any_layout(void **state)
{
    static const char *const files[] = {
        "1\n" TIMES "\na\n\n2\n" LATER "\nb\n\n\n\x1a",
        "1\r\n" TIMES "\r\na\r\n\r\n2\r\n" LATER "\r\nb",
        "1\r" TIMES "\ra\r\r2\r" LATER "\rb\r",
        "1\r\r\n" TIMES "\r\r\na\r\r\n\r\r\n2\r\r\n" LATER "\r\r\nb",
        "1\n\n" TIMES "\n\na\n\n\n\n2\n\n" LATER "\n\nb\n",
        "1\n" TIMES "\na\n2\n" LATER "\nb",
        TIMES "\na\n" LATER "\nb",
        "1\n" TIMES "\na\n\n2\n" LATER "\nb\n\n3\n\n",
        "My film\n\n 7 \n " LATER " X1:1 X2:2\nb \n \t\n\ufeff1\n" TIMES "\n\ta",
        "WEBVTT - x\nKind: captions\n\nSTYLE\n::cue {}\n\nintro\n00:01.000 --> 00:02.500 line:0\na"
        "\n\nNOTE\n12\nremark\n\n00:02.600 --> 00:02.700\n\n" LATER "\nb\n\nNOTE end",
        "0:0:1,0-->0:0:2,5\na\n\n00:00:03 --> 00:00:04\nb",
        "00:00:01:000 -> 00:00:02:500\na\n\n00: 00: 03, 000 \u2014> 00:00:04.000000\nb",
        "1.0 --> 2.5\na\n\n00:00:03.00 \u2192 00:00:04.00\nb",
    };
    (void)state;
    for (size_t i = 0; i < N(files); i++) {
        assert_string_equal(read_text(files[i]), BOTH);
    }
    assert_string_equal(read_text("0:02 --> 0:03\nb\n\n0:00 --> 1:10\na\n\n0:05 --> 0:05\nc"),
                        "0-60000 a|2000-3000 b|60000-70000 a|7:duration|");
}

static void file__has_any_encoding(void **state)
{
    static const struct {
        const char *encoding, *mark, *language, *text;
    } cases[] = {
        {"UTF-8", "\ufeff", "ru", "é🐈"},
        {"UTF-16LE", "\ufeff", "en", "é🐈"},
        {"UTF-16BE", "\ufeff", "en", "é🐈"},
        {"UTF-16LE", "", "ja", "一つ"},
        {"UTF-16BE", "", "en", "é"},
        {"CP1252", "", "de", "„Grüße“ €"},
        {"CP1250", "", "sr-latn-rs", "čćž"},
        {"CP1251", "", "sr", "Здраво"},
        {"CP1255", "", "he", "שלום"},
        {"CP1256", "", "ar-eg", "مرحبا"},
        {"CP932", "", "ja", "字幕の表示"},
        {"GBK", "", "zh-cn", "你好世界"},
        {"BIG5", "", "zh-tw", "你好世界"},
        {"CP949", "", "ko", "안녕하세요"},
        {"CP874", "", "th", "สวัสดี"},
        /* Three letters */
        {"CP1251", "", "rus", "Да"},
        {"CP1250", "", "cze", "Proč?"},
        /* A language with several scripts or code pages */
        {"CP1250", "", "sr", "Dobro veče, naši gosti"},
        {"CP1250", "", "srp", "Hoću"},
        {"CP1251", "", "bs", "Добро вече, драги гости"},
        {"KOI8-R", "", "ru", "Добрый вечер"},
        {"CP866", "", "ru", "Добрый вечер"},
        {"ISO-8859-2", "", "pl", "Dziś są goście"},
        {"ISO-8859-15", "", "fr", "Le cœur de ma sœur"},
        {"ISO-8859-7", "", "el", "Άννα"},
        {"CP850", "", "de", "Schöne Grüße"},
        {"MACINTOSH", "", "de", "Schöne Grüße"},
        {"BIG5", "", "zh", "我們今天晚上見"},
        {"EUC-JP", "", "ja", "こんばんは"},
        /* A wrong or unknown language */
        {"CP1251", "", "en", "Добрый вечер, друзья"},
        {"CP1253", "", "und", "Καλησπέρα σας, φίλοι μου"},
        {"CP1250", "", "en", "Příliš žluťoučký kůň"},
        {"CP932", "", "und", "こんばんは"},
        /* Names, symbols and capitals change nothing. */
        {"CP1252", "", "en", "Søren, Hélène and Iñigo paid £5½"},
        {"CP1252", "", "en", "¶ la ¶"},
        {"CP1250", "", "pl", "Müller, café"},
        {"CP1251", "", "ru", "ДОБРЫЙ ВЕЧЕР"},
        {"CP932", "", "ja", "エグゼクティブ"},
        {"CP1251", "", "uk", "Ні\nДобрий вечір"},
    };
    (void)state;
    for (size_t i = 0; i < N(cases); i++) {
        char text[128], saved[256], *from = text, *to = saved;
        size_t n =
            str_print(text, sizeof(text), "%s1\r\n" TIMES "\r\n%s", cases[i].mark, cases[i].text);
        size_t room = sizeof(saved);
        iconv_t encoder = iconv_open(cases[i].encoding, "UTF-8");
        assert_int_equal(iconv(encoder, &from, &n, &to, &room), 0);
        assert_int_equal(iconv_close(encoder), 0);
        (void)str_print(text, sizeof(text), "1000-2500 %s|", cases[i].text);
        assert_string_equal(read_bytes(cases[i].language, saved, (size_t)(to - saved)), text);
    }
}

static void text__loses_styles_and_stays_text(void **state)
{
    struct bytes out;
    (void)state;
    assert_string_equal(
        read_text(TIMES
                  "\n{\\an8}<I><font color=\"red\">a</font></I><br/><v Ann><c.x>b<00:01.500>&#33;"),
        "1000-2500 a\nb!|");
    assert_string_equal(
        read_text(TIMES "\n<laughs> 1 < 2 &amp; R&D &lt;b&gt;\n1 --> 2\n\nin\n1984"),
        "1000-2500 <laughs> 1 < 2 & R&D <b>\n1 --> 2\nin\n1984|");
    assert_string_equal(read_text(TIMES "\nOpen 10:30 --> 11:00\n営業 9:00 --> 17:00."),
                        "1000-2500 Open 10:30 --> 11:00\n営業 9:00 --> 17:00.|");
    bytes_init(&out, 256);
    webvtt_put_cue(&out, &(struct cue){3600001, 3661000, "<b> --> &"});
    bytes_put_u8(&out, 0);
    assert_string_equal(out.data, "01:00:00.001 --> 01:01:01.000\n&lt;b&gt; --&gt; &amp;\n\n");
    bytes_close(&out);
}

static void text__has_the_references_of_html(void **state)
{
    static const char *const cases[][2] = {
        {"caf&eacute;&hellip; &Scaron;&zhcy;&sung;&frac12;", "café… Šж♪½"},
        {"&fjlig; &Afr; &CounterClockwiseContourIntegral; &AMP;lt;", "fj 𝔄 ∳ &lt;"},
        {"it&#146;s &#x80;&#159; &#233 caf&eacute &amp co", "it’s €Ÿ é café & co"},
        {"am&pm ?a&copy=1 Q&notes &nothing; &; &# 65; &#xd800; #1&#2 &", NULL},
    };
    (void)state;
    for (size_t i = 0; i < N(cases); i++) {
        char file[128], expected[128];
        (void)str_print(file, sizeof(file), TIMES "\n%s", cases[i][0]);
        (void)str_print(expected, sizeof(expected), "1000-2500 %s|", cases[i][cases[i][1] != NULL]);
        assert_string_equal(read_text(file), expected);
    }
    for (size_t i = 1; i < html_entity_count; i++) {
        assert_true(strcmp(html_entities[i - 1].name, html_entities[i].name) < 0);
    }
}

static void language__gets_its_short_code(void **state)
{
    static const char *const cases[][2] = {{"ger", "de"}, {"DEU", "de"},  {"por_BR", "pt-br"},
                                           {"iw", "he"},  {"fil", "fil"}, {"und", "und"},
                                           {"ar", "ar"},  {"zul", "zu"}};
    char tag[CUE_LANGUAGE_MAX + 1];
    (void)state;
    for (size_t i = 0; i < N(cases); i++) {
        assert_true(language_canonical(cases[i][0], tag));
        assert_string_equal(tag, cases[i][1]);
    }
    assert_false(language_canonical("German", tag));
}

static void code_page__garbles_nothing(void **state)
{
    static const uint8_t file[] = TIMES "\n\xe9\n\n" TIMES "\n\x81\n\n" TIMES "\n\x8d";
    struct code_pages named;
    (void)state;
    assert_string_equal(read_text(TIMES "\nd\xe9j\xe0\nGrüße"), "1000-2500 déjà\nGrüße|");
    assert_true(code_pages_open("cp1252", &named));
    assert_non_null(
        strstr(read_with(&named, "en", (struct cursor){.data = file, .len = sizeof(file)}),
               "line 5: this is no text in cp1252"));
    code_pages_close(&named);
}

static void invalid_cue__is_skipped_and_named(void **state)
{
    static const char *const cases[][2] = {
        {"2\n0:05 --> 0:04\nx\n\ny", BOTH "7:duration|"},
        {"2\n0:05 --> 0:05\nx", BOTH "7:duration|"},
        {"2\n0:05 --> 9999:00:00\nx", BOTH "7:duration|"},
        {"2\n00:00:0x,000 --> 00:00:04,000\nx", BOTH "7:times|"},
        {"2\n00:00:03,000 --", BOTH "7:times|"},
        {"2\nx\n\n3\ny", BOTH "7:times|10:times|"},
        {LATER "\n\n3\ny", BOTH "9:times|"},
        {"O0:00:03,000 --> 00:00:04,000\nx", BOTH "6:times|"},
        {"00:03.000 00:04.000\nx", BOTH "6:times|"},
        {"name\nsoon --> later\nx", BOTH "7:times|"},
        {LATER "\nGrüße\n\xff\nx", BOTH "8:encoding|"},
        {LATER "\n\x1b$B$3", BOTH "7:encoding|"},
        {"Grüße\xff", BOTH "6:encoding|"},
    };
    static const uint16_t utf16[] = u"\ufeff" LATER "\n\xd800\n" TIMES "\na";
    char file[2048];
    (void)state;
    for (size_t i = 0; i < N(cases); i++) {
        (void)str_print(file, sizeof(file), "WEBVTT\n\n" TIMES "\na\n\n%s\n\n9\n" LATER "\nb",
                        cases[i][0]);
        assert_string_equal(read_text(file), cases[i][1]);
    }
    (void)str_print(file, sizeof(file), LATER "\nx%0*d\n" TIMES "\na", CUE_TEXT_MAX, 0);
    assert_string_equal(read_text(file), "1000-2500 a|1:length|");
    assert_string_equal(read_bytes("en", utf16, sizeof(utf16)), "1000-2500 a|2:encoding|");
}

static void error__names_its_line(void **state)
{
    static const char *const cases[][2] = {
        {"", "line 1: this is no .srt"},
        {"[Script Info]\nTitle: x", "line 1: this is no .srt"},
        {"00:00:01:12 --> 00:00:02:00\na", "line 1: expected"},
        {"\n-00:00:01,000 --> 00:00:02,000\na", "line 2: expected"},
        {"1\n0:05 --> 0:04\na", "line 2: this cue ends before"},
        {TIMES "\nGrüße\n\xff", "line 3: this is no text"},
    };
    (void)state;
    for (size_t i = 0; i < N(cases); i++) {
        assert_memory_equal(read_text(cases[i][0]), cases[i][1], strlen(cases[i][1]));
    }
    assert_non_null(strstr(read_bytes("en", "a\nPK\0\3", 6), "line 2: this is no text"));
}

static void file__has_limits(void **state)
{
    struct bytes b;
    (void)state;
    bytes_init(&b, 1u << 20);
    for (int i = 0; i < 33; i++) {
        bytes_printf(&b, TIMES "\n%0*d\n\n", CUE_TEXT_MAX, i);
    }
    assert_non_null(strstr(read_bytes("en", b.data, b.len), "line 97: the cues of this minute"));
    bytes_reset(&b);
    for (int i = 0; i < 16; i++) {
        bytes_printf(&b, "0:00:00 --> 99:00:00\na\n");
    }
    assert_non_null(strstr(read_bytes("en", b.data, b.len), "limit of 1 MB"));
    bytes_reset(&b);
    for (int i = 0; i < 150; i++) {
        bytes_printf(&b, "0:00 --> x\n");
    }
    bytes_printf(&b, TIMES "\na");
    assert_non_null(strstr(read_bytes("en", b.data, b.len), "|100:times|150 in all"));
    bytes_close(&b);
}

static void list__has_its_layout_or_no_memory(void **state)
{
    static const uint8_t file[] = TIMES "\n\xe9";
    static const char expected[] = "cp1252\0\0\0\0\0\0\0\0\0\0\0\x03\xe8\x05\xdc\xc3\xa9";
    struct code_pages page;
    struct bytes out = {0};
    int rc = WEIR_ENOMEM;
    unsigned n = 0;
    (void)state;
    assert_true(code_pages_open("cp1252", &page));
    while (rc == WEIR_ENOMEM) {
        bytes_close(&out);
        bytes_init(&out, 256);
        countdown = ++n;
        rc = caption_file_convert(&page, "en", (struct cursor){.data = file, .len = sizeof(file)},
                                  &out);
    }
    countdown = 0;
    assert_true(rc == 0 && n > 4 && out.len == sizeof(expected));
    assert_memory_equal(out.data, expected, sizeof(expected));
    bytes_close(&out);
    code_pages_close(&page);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(file__has_any_layout),
        cmocka_unit_test(file__has_any_encoding),
        cmocka_unit_test(text__loses_styles_and_stays_text),
        cmocka_unit_test(text__has_the_references_of_html),
        cmocka_unit_test(language__gets_its_short_code),
        cmocka_unit_test(code_page__garbles_nothing),
        cmocka_unit_test(invalid_cue__is_skipped_and_named),
        cmocka_unit_test(error__names_its_line),
        cmocka_unit_test(file__has_limits),
        cmocka_unit_test(list__has_its_layout_or_no_memory),
    };
    assert_true(code_pages_open(NULL, &all_pages));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
