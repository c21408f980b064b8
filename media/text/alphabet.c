#include "media/text/alphabet.h"

#include <ctype.h>
#include <math.h>
#include <string.h>
#include <sys/param.h>
#include <utf8proc.h>

#include "base/text/strbuf.h"
#include "base/text/utf8.h"
#include "media/text/language.h"

/* Costs, in bits. */
#define COST_ASCII       3 /* in another code page, it may be the second byte of a character */
#define COST_PUNCTUATION 5
#define COST_FOREIGN     14 /* a character that the language does not use */
#define COST_INVALID     30
#define COST_CAPITAL     1.5
#define COST_MISPLACED   8
#define COST_ACCENT_RUN  2 /* accented Latin letters seldom follow each other */
/* East Asian characters have two bytes, so each competes with two letters. */
#define COST_WIDE_FREQUENT 7
#define COST_WIDE_OTHER    13
#define COST_WIDE_FOREIGN  24

#define LETTERS_MIN 12 /* a short alphabet must not win by its length */

#define WESTERN  {"windows-1252", "iso-8859-15", "cp850", "macintosh"}
#define CENTRAL  {"windows-1250", "iso-8859-2", "cp852"}
#define BALTIC   {"windows-1257", "iso-8859-13"}
#define CYRILLIC {"windows-1251", "koi8-u", "cp866", "iso-8859-5"}

/* The container image must keep these code pages: deploy/container/files.sh. */
const struct alphabet alphabets[] = {
    {"", SCRIPT_LATIN, WESTERN, u"éáäíóüöèñàçåãøêúëïôâæßîûòùìõœšžðþýÿ"},
    {" de ", SCRIPT_LATIN, WESTERN, u"üäößé"},
    {" fr ", SCRIPT_LATIN, WESTERN, u"éàèêçôîùûâœïë"},
    {" es gl ", SCRIPT_LATIN, WESTERN, u"íáóéñúü"},
    {" pt ", SCRIPT_LATIN, WESTERN, u"ãéáçêíóúõàâô"},
    {" ca it ", SCRIPT_LATIN, WESTERN, u"èàéòùìóíúçïü"},
    {" da fi nb nn no sv ", SCRIPT_LATIN, WESTERN, u"äåöøæé"},
    {" fo is ", SCRIPT_LATIN, WESTERN, u"ðáíþéóæöúýø"},
    {" bs cnr hr sh sl sr-latn ", SCRIPT_LATIN, CENTRAL, u"ščžćđ"},
    {" cs ", SCRIPT_LATIN, CENTRAL, u"íáěéřžýčšůúňťďó"},
    {" sk ", SCRIPT_LATIN, CENTRAL, u"áíýčžéúšťľóňôďäĺŕ"},
    {" pl ", SCRIPT_LATIN, CENTRAL, u"łęążóśćńź"},
    {" hu ", SCRIPT_LATIN, CENTRAL, u"éáöóőíüúű"},
    {" ro ", SCRIPT_LATIN, CENTRAL, u"ăşţîâșț"},
    {" sq ", SCRIPT_LATIN, CENTRAL, u"ëç"},
    {" az tr ", SCRIPT_LATIN, {"windows-1254"}, u"ıüşçğöİâîû"},
    {" et ", SCRIPT_LATIN, BALTIC, u"äõüöšž"},
    {" lt ", SCRIPT_LATIN, BALTIC, u"ėšųžąįūčę"},
    {" lv ", SCRIPT_LATIN, BALTIC, u"āēīšūņļžķģč"},
    {" vi ",
     SCRIPT_LATIN,
     {"windows-1258"},
     u"đôàưáạếóảộêờấệâìớậốơềợểầúịãắữủíởọồòứùặựừăụổẽẫửằýẻỏéỉũễỗẹẳẩĩỡõèỹỳỷẵỵ"},
    {" kk ky mn ru tg tt az-cyrl uz-cyrl ", SCRIPT_OTHER, CYRILLIC,
     u"оеаинтсрвлкмдпуяыьгзбчйхжшюцщэфёъ"},
    {" be uk ", SCRIPT_OTHER, CYRILLIC, u"аоніиетврсклудмпязьыбгчйхцжўшюєїщэфёґ"},
    {" bg ", SCRIPT_OTHER, CYRILLIC, u"аеоитнрсвлкдпмзяъубгчщжцйхшфюь"},
    {" mk sr bs-cyrl ", SCRIPT_OTHER, CYRILLIC, u"аиоенртсудквмјплзгбшчцћжњхљфђќѓџѕ"},
    {" el ", SCRIPT_OTHER, {"windows-1253", "iso-8859-7"}, u"ατοενιρσπκμυηλςίάόέγδήωχθύφώβξζψϊϋΐΰ"},
    {" he yi ", SCRIPT_OTHER, {"windows-1255"}, u"יוהאלתרמבשנעםדכחקפסזןגטצךףץ"},
    {" ar fa ur ",
     SCRIPT_OTHER,
     {"windows-1256", "iso-8859-6"},
     u"اليمنورتهدبعسكکأفةقحشجخزصطذىإےگضغثپآئءچظؤہںھژٹڈڑ"
     u"\u064b\u064e\u064f\u0650\u0651\u0652\u0640"},
    {" th ",
     SCRIPT_OTHER,
     {"cp874"},
     u"านร\u0e48อก\u0e49เง\u0e31ม\u0e35ยลวดท\u0e34ตสะไคบหปแขจพใช\u0e37\u0e38\u0e39\u0e47"
     u"\u0e4cำโถผ\u0e36ณซฟศธฉญษภๆฐฝฮฤฎฏฒฑฆฬฯ\u0e4a\u0e4b"},
    {" zh cmn ",
     SCRIPT_HAN,
     {"gbk"},
     u"的我你是了不们这一他么在有个好来人那要会就什没到说吗为想能上去道她很看可知得过吧还对里以都事"
     u"子生时样也和下真现做大啊怎出点起天把开让给但谢着只些如家后儿多意别所话小自回然果发见心走定听"
     u"觉太该当经用打地再因呢女告最手前找行快而先像等被从明中国年文无法请晚欢"},
    {" zh-hant zh-hk zh-mo zh-tw yue ",
     SCRIPT_HAN,
     {"big5"},
     u"的我你是了不們這一他麼在有個好來人那要會就什沒到說嗎為想能上去道她很看可知得過吧還對裡以都事"
     u"子生時樣也和下真現做大啊怎出點起天把開讓給但謝著只些如家後兒多意別所話小自回然果發見心走定聽"
     u"覺太該當經用打地再因呢女告最手前找行快而先像等被從明中國年文無法請晚歡"},
    {" ja ", SCRIPT_JAPANESE, {"cp932", "euc-jp"}, u"人私何日一大見今言行事分出来思時前本"},
    {" ko ",
     SCRIPT_HANGUL,
     {"cp949"},
     u"이다는가고지하어그요에을아나니은서도기리를의한해사게있내자로시거만야일수들라면없정데제말안것"
     u"우보네주여대마오무했인세습까죠할합"},
    {0},
};

const struct alphabet *alphabet_of_language(const char *language)
{
    char tag[CUE_LANGUAGE_MAX + 1], word[sizeof(tag) + 2];
    if (!language_canonical(language, tag)) {
        return &alphabets[0];
    }
    for (char *end = strchr(tag, '\0'); end != NULL; end = strrchr(tag, '-')) {
        *end = '\0';
        (void)str_print(word, sizeof(word), " %s ", tag);
        for (const struct alphabet *a = alphabets; a->letters != NULL; a++) {
            if (strstr(a->languages, word) != NULL) {
                return a;
            }
        }
    }
    return &alphabets[0];
}

bool alphabet_is_variant(const struct alphabet *alphabet, const char *language)
{
    char tag[CUE_LANGUAGE_MAX + 1], prefix[sizeof(" abc-")];
    if (!language_canonical(language, tag)) {
        return false;
    }
    (void)str_print(prefix, sizeof(prefix), " %.*s-", (int)strcspn(tag, "-"), tag);
    return strstr(alphabet->languages, prefix) != NULL;
}

/* --- Characters --- */

/* -1: the list lacks it. The index of 0 is the list's length. */
static int index_in(const char16_t *list, int32_t code)
{
    int i = 0;
    while (list[i] != 0 && list[i] != code) {
        i++;
    }
    return list[i] == code ? i : -1;
}

static bool is_within(int32_t code, int32_t first, int32_t last)
{
    return code >= first && code <= last;
}

static bool is_letter(int32_t code)
{
    return is_within((int32_t)utf8proc_category(code), UTF8PROC_CATEGORY_LU, UTF8PROC_CATEGORY_MN);
}

static bool is_capital(int32_t code)
{
    return utf8proc_category(code) == UTF8PROC_CATEGORY_LU;
}

static bool is_ascii_letter(int32_t code)
{
    return isascii(code) && isalpha(code);
}

static bool may_join_letters(int32_t code)
{
    return index_in(u"’´…–—·\u00a0\u00ad\u200c\u200e\u200f", code) >= 0;
}

static bool is_punctuation(int32_t code)
{
    return may_join_letters(code) ||
           index_in(u"‘“”„«»¡¿°ºª€£¥¢©®™§¶•№½¼¾²³×µ♪\u060c\u061b\u061f", code) >= 0;
}

/* --- Costs --- */

struct context {
    int32_t before, code, after;
};

static double wide_cost(const struct alphabet *a, struct context c)
{
    if (is_punctuation(c.code) ||
        index_in(u"\u3000、。，！？：；（）「」『』《》～", c.code) >= 0) {
        return COST_WIDE_FREQUENT;
    }
    double cost = is_ascii_letter(c.before) || is_ascii_letter(c.after) ? COST_MISPLACED : 0;
    bool is_kana = a->script == SCRIPT_JAPANESE && is_within(c.code, 0x3041, 0x30fc);
    if (is_kana || index_in(a->letters, c.code) >= 0) {
        return cost + COST_WIDE_FREQUENT;
    }
    bool is_own = a->script == SCRIPT_HANGUL ? is_within(c.code, 0xac00, 0xd7a3)
                                             : is_within(c.code, 0x4e00, 0x9fff);
    bool is_fullwidth = is_within(c.code, 0xff01, 0xff5e);
    return cost + (is_own || is_fullwidth ? COST_WIDE_OTHER : COST_WIDE_FOREIGN);
}

/* Frequencies fall about exponentially: the first letter is 2^4.5 times as frequent as the last. */
static double letter_cost(const struct alphabet *a, int32_t code)
{
    int rank = MAX(index_in(a->letters, code), index_in(a->letters, utf8proc_tolower(code)));
    if (rank < 0) {
        return COST_FOREIGN;
    }
    int n = MAX(index_in(a->letters, 0), LETTERS_MIN);
    return log2(n) - 1.7 + 4.5 * rank / n;
}

/* Some subtitles are all in capitals. */
static double capital_cost(struct context c)
{
    if (utf8proc_category(c.before) == UTF8PROC_CATEGORY_LL) {
        return COST_MISPLACED;
    }
    return is_capital(c.before) ? 0 : COST_CAPITAL;
}

static double narrow_cost(const struct alphabet *a, struct context c)
{
    /* The two Greek code pages differ only in one capital, which becomes one of these. */
    if (index_in(u"¶¢", c.code) >= 0 && is_letter(c.after) && a->script != SCRIPT_LATIN) {
        return COST_FOREIGN + COST_MISPLACED;
    }
    if (is_punctuation(c.code)) {
        bool is_misplaced = is_letter(c.before) && is_letter(c.after) && !may_join_letters(c.code);
        return COST_PUNCTUATION + (is_misplaced ? COST_MISPLACED : 0);
    }
    double cost = letter_cost(a, c.code) + (is_capital(c.code) ? capital_cost(c) : 0);
    if (a->script == SCRIPT_LATIN) {
        return cost + (!isascii(c.before) && is_letter(c.before) ? COST_ACCENT_RUN : 0);
    }
    return cost + (is_ascii_letter(c.before) || is_ascii_letter(c.after) ? COST_MISPLACED : 0);
}

static double character_cost(const struct alphabet *a, struct context c)
{
    if (isascii(c.code)) {
        return COST_ASCII;
    }
    if (utf8proc_category(c.code) == UTF8PROC_CATEGORY_CC) {
        return COST_INVALID;
    }
    bool is_narrow = a->script == SCRIPT_LATIN || a->script == SCRIPT_OTHER;
    return is_narrow ? narrow_cost(a, c) : wide_cost(a, c);
}

double alphabet_cost(const struct alphabet *alphabet, const char *text, size_t len)
{
    struct context c = {' ', ' ', ' '};
    double cost = 0;
    for (size_t at = 0; at < len;) {
        size_t n = utf8_length(text + at, len - at);
        c = (struct context){c.code, c.after, n > 0 ? (int32_t)utf8_code_point(text + at, n) : ' '};
        cost += character_cost(alphabet, c) + (n == 0 ? COST_INVALID : 0);
        at += MAX(n, 1);
    }
    return cost + character_cost(alphabet, (struct context){c.code, c.after, ' '});
}
