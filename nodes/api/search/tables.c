/* The SQL of the index. A change of a table needs a new SEARCH_FILE_VERSION.
 *
 *   channel, broadcast, clip   the rows; `digest` tells whether one has changed
 *   category                   how many channels each has; its id is a hash of its normal spelling
 *   *_text                     their words, in FTS5
 *   started_text, dated_text   in place of broadcast_text, for a video whose two ids differ;
 *                              each has it under one id, because FTS5 reads only in one order
 *   listed, pass               the pass over its partition that last had a video; the newest pass
 *   bookmark                   how far it has the videos of each partition of the directory
 *   word                       nodes/api/search/words.h
 *   state, position            the cluster, the purges, and the offsets of the views
 *   seen                       temporary: the live channels that were put since it was opened
 *   channel_new, channel_gone  temporary: the changes that channel_text gets at the commit
 *
 * FTS5 writes a segment for each statement, so channels reach it together. */
#include <stdio.h>

#include "nodes/api/search/index_priv.h"

#define SQL_MAX        2048
#define NOT_LIVE       "(1 << 61)"
#define PROTECTED      "(1 << 62)"
#define SUMMARY_POINTS "200"
_Static_assert(SEARCH_PROTECTED == 1ll << 62, "PROTECTED");
_Static_assert(SEARCH_NOT_LIVE == 1ll << 61, "NOT_LIVE");
_Static_assert(SEARCH_BROADCAST == 1 && SEARCH_CLIP == 2, "the kinds in `listed`");

/* `language` has the first part of a channel's language, and `dialect` the first two. */
static const char tables[] =
    "CREATE TABLE channel(id INTEGER PRIMARY KEY, name TEXT, digest INTEGER, owner TEXT,"
    " part INTEGER, language TEXT, dialect TEXT, category_id INTEGER, display_name TEXT,"
    " title TEXT, category TEXT, title_words TEXT, name_words TEXT, category_words TEXT,"
    " alias_words TEXT, tag_words TEXT, about_words TEXT, scope TEXT, is_stream INTEGER,"
    " map_key INTEGER, UNIQUE(name, is_stream));"
    "CREATE INDEX channel_map ON channel(map_key) WHERE scope = '';"
    "CREATE INDEX channel_owner ON channel(owner);"
    "CREATE INDEX channel_category ON channel(category_id) WHERE category_id IS NOT NULL;"
    "CREATE INDEX channel_language ON channel(language, part, name) WHERE language IS NOT NULL;"
    "CREATE INDEX channel_dialect ON channel(dialect, part, name) WHERE dialect IS NOT NULL;"
    "CREATE TABLE category(id INTEGER PRIMARY KEY, words TEXT, n INTEGER, n_live INTEGER);"
    "CREATE TABLE broadcast(id INTEGER PRIMARY KEY, channel TEXT, broadcast INTEGER,"
    " digest INTEGER, title TEXT, category TEXT, started_ms INTEGER, duration_ms INTEGER,"
    " has_thumbnail INTEGER, title_words TEXT, channel_words TEXT, category_words TEXT,"
    " scope TEXT, date_ms INTEGER, thumbnail_query TEXT, about_words TEXT,"
    " chapter_words TEXT, dated_id INTEGER UNIQUE, map_key INTEGER, summary TEXT,"
    " UNIQUE(channel, broadcast));"
    "CREATE INDEX broadcast_map ON broadcast(map_key) WHERE scope = '';"
    "CREATE TABLE clip(id INTEGER PRIMARY KEY, channel TEXT, clip INTEGER, digest INTEGER,"
    " title_words TEXT, channel_words TEXT, json TEXT, scope TEXT, UNIQUE(channel, clip));"
    "CREATE TABLE listed(kind INTEGER, channel TEXT, number INTEGER, part INTEGER, pass INTEGER,"
    " PRIMARY KEY(kind, channel, number)) WITHOUT ROWID;"
    "CREATE INDEX listed_pass ON listed(part, pass);"
    "CREATE TABLE pass(part INTEGER PRIMARY KEY, n INTEGER);"
    "CREATE TABLE bookmark(part INTEGER PRIMARY KEY, data BLOB);"
    "CREATE TABLE word(text TEXT PRIMARY KEY, n INTEGER) WITHOUT ROWID;"
    "CREATE TABLE position(topic INTEGER, part INTEGER, next INTEGER, PRIMARY KEY(topic, part))"
    " WITHOUT ROWID;"
    "CREATE TABLE state(cluster INTEGER, removals INTEGER, purged_ms INTEGER);"
    "INSERT INTO state VALUES(0, 0, 0);";

static const char temporary_tables[] =
    "CREATE TEMP TABLE seen(id INTEGER PRIMARY KEY);"
    "CREATE TEMP TABLE channel_new(id INTEGER PRIMARY KEY);"
    "CREATE TEMP TABLE channel_gone(id INTEGER PRIMARY KEY, title_words, name_words,"
    " category_words, alias_words, tag_words, about_words, scope);";

#define IS_UNSEEN     "id NOT IN (SELECT id FROM seen)"
#define PASS_OF(part) "coalesce((SELECT n FROM pass WHERE part = " part "), 0)"
#define STALE         "listed INDEXED BY listed_pass WHERE part = ?1 AND pass < " PASS_OF("?1")
#define SWEEP(table, kind)                                                                         \
    "DELETE FROM " table " WHERE id IN (SELECT (SELECT id FROM " table                             \
    " WHERE channel = listed.channel AND " table " = number) FROM " STALE " AND kind = " kind ")"
#define OR_RENEW                                                                                   \
    " ON CONFLICT(kind, channel, number) DO UPDATE SET part = excluded.part, pass = excluded.pass" \
    " WHERE (part, pass) <> (excluded.part, excluded.pass)"

const char *const search_text_tables[] = {"channel_text",
                                          "category_text",
                                          "broadcast_text",
                                          "started_text",
                                          "dated_text",
                                          "clip_text",
                                          NULL};

#define CHANNEL_COLUMNS                                                                            \
    "title_words, name_words, category_words, alias_words, tag_words, about_words, scope"
#define BROADCAST_COLUMNS                                                                          \
    "title_words, channel_words, category_words, about_words, chapter_words, scope"
#define CLIP_COLUMNS "title_words, channel_words, scope"
#define OPTIONS      "tokenize = 'ascii', columnsize = 0, prefix = '1 2 3 4'"

/* Of a trigger's `row`: "new" or "old". */
#define CHANNEL_VALUES(row)                                                                        \
    row ".id, " row ".title_words, " row ".name_words, " row ".category_words, " row               \
        ".alias_words, " row ".tag_words, " row ".about_words, " row ".scope"
#define BROADCAST_VALUES(row, id)                                                                  \
    row "." id ", " row ".title_words, " row ".channel_words, " row ".category_words, " row        \
        ".about_words, " row ".chapter_words, " row ".scope"
#define CLIP_VALUES(row) row ".id, " row ".title_words, " row ".channel_words, " row ".scope"
/* Those with live channels are found first. */
#define CATEGORY_VALUES(row) row ".id + (" row ".n_live = 0) * " NOT_LIVE ", " row ".words"

/* Public names and titles correct typing mistakes. `change`: "1" or "-1". */
#define CHANNEL_LEARN(row, change)                                                                 \
    "SELECT learn(" row ".title_words, " change "), learn(" row ".name_words, " change "),"        \
    " learn(" row ".category_words, " change ")"                                                   \
    " WHERE " row ".id < " PROTECTED ";"
#define BROADCAST_LEARN(row, change)                                                               \
    "SELECT learn(" row ".title_words, " change "), learn(" row ".category_words, " change ")"     \
    " WHERE " row ".id < " PROTECTED ";"
#define LEARN_ALL(table, columns)                                                                  \
    "CREATE VIRTUAL TABLE temp.terms USING fts5vocab(main, " table ", col);"                       \
    "INSERT INTO word SELECT term, cnt FROM terms WHERE col IN (" columns ") AND length(term) > 1" \
    " ON CONFLICT(text) DO UPDATE SET n = n + excluded.n;"                                         \
    "DROP TABLE terms"

#define COUNT_REMOVAL "UPDATE state SET removals = removals + 1;"

#define CHANNEL_APPEARS                                                                            \
    "INSERT INTO channel_new VALUES(new.id);"                                                      \
    "INSERT INTO category SELECT new.category_id, new.category_words, 1, new.id < " NOT_LIVE       \
    " WHERE new.category_id IS NOT NULL"                                                           \
    " ON CONFLICT(id) DO UPDATE SET n = n + 1, n_live = n_live + excluded.n_live;"
#define OLD_CHANNEL CHANNEL_VALUES("old")
#define CHANNEL_DISAPPEARS                                                                         \
    "INSERT INTO channel_gone SELECT " OLD_CHANNEL                                                 \
    " WHERE old.id NOT IN (SELECT id FROM channel_new);"                                           \
    "DELETE FROM channel_new WHERE id = old.id;"                                                   \
    "DELETE FROM category WHERE id = old.category_id AND n = 1;"                                   \
    "UPDATE category SET n = n - 1, n_live = n_live - (old.id < " NOT_LIVE ")"                     \
    " WHERE id = old.category_id;"
#define CATEGORY_APPEARS                                                                           \
    "INSERT INTO category_text(rowid, words) VALUES(" CATEGORY_VALUES("new") ");"
#define CATEGORY_DISAPPEARS                                                                        \
    "INSERT INTO category_text(category_text, rowid, words)"                                       \
    " VALUES('delete', " CATEGORY_VALUES("old") ");"
#define BROADCAST_APPEARS(text, id)                                                                \
    "INSERT INTO " text "(rowid, " BROADCAST_COLUMNS ") VALUES(" BROADCAST_VALUES("new", id) ");"
#define BROADCAST_DISAPPEARS(text, id)                                                             \
    "INSERT INTO " text "(" text ", rowid, " BROADCAST_COLUMNS ")"                                 \
    " VALUES('delete', " BROADCAST_VALUES("old", id) ");"
#define CLIP_APPEARS                                                                               \
    "INSERT INTO clip_text(rowid, " CLIP_COLUMNS ") VALUES(" CLIP_VALUES("new") ");"
#define CLIP_DISAPPEARS                                                                            \
    "INSERT INTO clip_text(clip_text, rowid, " CLIP_COLUMNS ")"                                    \
    " VALUES('delete', " CLIP_VALUES("old") ");"

#define INDEX_ROWS(table, columns, condition)                                                      \
    "INSERT INTO " table "_text(rowid, " columns ") SELECT id, " columns " FROM " table            \
    " WHERE " condition " ORDER BY id"

#define BROADCAST_TEXT(text, id)                                                                   \
    "CREATE VIRTUAL TABLE " text " USING fts5(" BROADCAST_COLUMNS ", content = 'broadcast',"       \
    " content_rowid = '" id "', " OPTIONS ")"
#define INDEX_DATED(text, id, condition)                                                           \
    "INSERT INTO " text "(rowid, " BROADCAST_COLUMNS ") SELECT " id ", " BROADCAST_COLUMNS         \
    " FROM broadcast WHERE dated_id <> id AND " condition " ORDER BY " id

static const char *const texts[] = {
    BROADCAST_TEXT("broadcast_text", "id"),
    BROADCAST_TEXT("started_text", "id"),
    BROADCAST_TEXT("dated_text", "dated_id"),

    "CREATE VIRTUAL TABLE channel_text USING fts5(" CHANNEL_COLUMNS ", content = 'channel',"
    " content_rowid = 'id', " OPTIONS ");"
    "CREATE VIRTUAL TABLE clip_text USING fts5(" CLIP_COLUMNS ", content = 'clip',"
    " content_rowid = 'id', " OPTIONS ");"
    "CREATE VIRTUAL TABLE category_text USING fts5(words, content = '', " OPTIONS ")",

    INDEX_ROWS("channel", CHANNEL_COLUMNS, "id < " PROTECTED),
    INDEX_ROWS("broadcast", BROADCAST_COLUMNS, "dated_id = id AND id < " PROTECTED),
    INDEX_DATED("started_text", "id", "id < " PROTECTED),
    INDEX_DATED("dated_text", "dated_id", "true"),
    INDEX_ROWS("clip", CLIP_COLUMNS, "true"),

    "INSERT INTO category SELECT category_id, category_words, count(*), sum(id < " NOT_LIVE ")"
    " FROM channel WHERE category_id IS NOT NULL GROUP BY category_id;"
    "INSERT INTO category_text(rowid, words)"
    " SELECT " CATEGORY_VALUES("category") " FROM category ORDER BY 1",

    LEARN_ALL("channel_text", "'title_words', 'name_words', 'category_words'"),
    /* Any viewer writes titles of clips, so they correct no typing mistakes. */
    LEARN_ALL("broadcast_text", "'title_words', 'category_words'"),
    LEARN_ALL("started_text", "'title_words', 'category_words'"),

    /* Only now, so that their words are not learned. */
    INDEX_ROWS("channel", CHANNEL_COLUMNS, "id >= " PROTECTED),
    INDEX_ROWS("broadcast", BROADCAST_COLUMNS, "dated_id = id AND id >= " PROTECTED),
    INDEX_DATED("started_text", "id", "id >= " PROTECTED),
};

static const struct {
    const char *name, *cause, *effect;
} triggers[] = {
    {"channel_added", "INSERT ON channel", CHANNEL_APPEARS CHANNEL_LEARN("new", "1")},
    {"channel_removed", "DELETE ON channel",
     CHANNEL_DISAPPEARS CHANNEL_LEARN("old", "-1") COUNT_REMOVAL},
    {"channel_moved", "UPDATE ON channel", CHANNEL_DISAPPEARS CHANNEL_APPEARS},
    {"category_added", "INSERT ON category", CATEGORY_APPEARS},
    {"category_removed", "DELETE ON category", CATEGORY_DISAPPEARS},
    {"category_moved", "UPDATE ON category WHEN (old.n_live = 0) <> (new.n_live = 0)",
     CATEGORY_DISAPPEARS CATEGORY_APPEARS},
    {"broadcast_added", "INSERT ON broadcast", BROADCAST_LEARN("new", "1")},
    {"broadcast_removed", "DELETE ON broadcast", BROADCAST_LEARN("old", "-1") COUNT_REMOVAL},
    {"undated_added", "INSERT ON broadcast WHEN new.dated_id = new.id",
     BROADCAST_APPEARS("broadcast_text", "id")},
    {"undated_removed", "DELETE ON broadcast WHEN old.dated_id = old.id",
     BROADCAST_DISAPPEARS("broadcast_text", "id")},
    {"dated_added", "INSERT ON broadcast WHEN new.dated_id <> new.id",
     BROADCAST_APPEARS("started_text", "id") BROADCAST_APPEARS("dated_text", "dated_id")},
    {"dated_removed", "DELETE ON broadcast WHEN old.dated_id <> old.id",
     BROADCAST_DISAPPEARS("started_text", "id") BROADCAST_DISAPPEARS("dated_text", "dated_id")},
    {"clip_added", "INSERT ON clip", CLIP_APPEARS},
    {"clip_removed", "DELETE ON clip", CLIP_DISAPPEARS COUNT_REMOVAL},
};

#define CHANNEL_WORDS                                                                              \
    "channel.id, channel.id, channel.title_words, channel.name_words, channel.category_words,"     \
    " channel.alias_words, channel.tag_words, channel.about_words"
#define IN_RANGE(table)                                                                            \
    " WHERE " table " MATCH ?1 AND " table ".rowid > ?2 AND " table ".rowid <= ?3"
#define MATCHING(table) IN_RANGE(table) " ORDER BY " table ".rowid"
/* These take the column of ids that gives the order. */
#define BROADCASTS_IN(text, id, further_words)                                                     \
    "SELECT " text ".rowid, b." id                                                                 \
    ", b.title_words, b.channel_words, b.category_words" further_words " FROM " text               \
    " JOIN broadcast b ON b." id " = " text ".rowid" IN_RANGE(text)
/* SQLite merges the two tables as it reads them. */
#define FIND_BROADCASTS(text, id, further_words)                                                   \
    BROADCASTS_IN("broadcast_text", "id", further_words)                                           \
    " UNION ALL " BROADCASTS_IN(text, id, further_words) " ORDER BY 1"
#define DETAIL_WORDS ", b.chapter_words, b.about_words"
#define ALL_BROADCASTS(id)                                                                         \
    "SELECT " id ", " id " FROM broadcast WHERE " id " > ?2 AND " id " <= ?3 ORDER BY " id
#define READ_BROADCAST(id)                                                                         \
    "SELECT b.channel, coalesce(c.display_name, b.channel), b.broadcast, b.title,"                 \
    " b.category, b.started_ms, b.duration_ms, b.has_thumbnail, b.date_ms, b.thumbnail_query,"     \
    " b.summary FROM broadcast b LEFT JOIN channel c ON c.name = b.channel AND c.is_stream = 0"    \
    " WHERE b." id " = ?1"
#define MAPPED(table)                                                                              \
    "SELECT map_key, id FROM " table " INDEXED BY " table "_map WHERE scope = ''"                  \
    " AND (map_key, id) > (?1, ?2) AND map_key < ?3 ORDER BY map_key, id LIMIT ?4"
#define NAMES_IN(column)                                                                           \
    "SELECT name FROM channel WHERE " column " = ?1 AND (part, name) > (?2, ?3)"                   \
    " ORDER BY part, name LIMIT ?4"

/* The statements of a kind of row begin with the same parameters: its key, and then its digest. The
 * last parameter of an ADD is the id. A FIND takes a text and a range of places, and gives the
 * place, the id and the words of each row. */
const char *const search_statements[SEARCH_STATEMENTS] = {
    [SEARCH_CHANNEL_SAME] =
        "SELECT id FROM channel WHERE name = ?1 AND is_stream = ?2 AND digest = ?3",
    /* alias_words: the shown name, the name without its underscores, and the owner's. */
    [SEARCH_CHANNEL_ADD] =
        "INSERT OR IGNORE INTO channel VALUES(?17, ?1, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11,"
        " words(?10), words(?1), words(?11),"
        " ltrim(words(?12) || ' ') || replace(?1, '_', '') || ' ' || words(?4),"
        " words(?13), words(?14), ?15, ?2, ?16)",
    [SEARCH_CHANNEL_REMOVE] = "DELETE FROM channel WHERE name = ?1 AND is_stream = ?2",
    [SEARCH_OWNER_REMOVE] = "DELETE FROM channel WHERE owner = ?1",
    [SEARCH_BROADCAST_SAME] =
        "SELECT id FROM broadcast WHERE channel = ?1 AND broadcast = ?2 AND digest = ?3",
    /* ?14 is the distance between its two ids, so the next try changes both. */
    [SEARCH_BROADCAST_ADD] =
        "INSERT OR IGNORE INTO broadcast VALUES(?16, ?1, ?2, ?3, ?4, ?5, ?6,"
        " ?7, ?8, words(?4), words(?1), words(?5), ?9, ?10, ?11,"
        " words(?12), words(?13), ?16 + ?14, ?15, substr(?12, 1, " SUMMARY_POINTS "))",
    [SEARCH_BROADCAST_REMOVE] = "DELETE FROM broadcast WHERE channel = ?1 AND broadcast = ?2",
    [SEARCH_CLIP_SAME] = "SELECT id FROM clip WHERE channel = ?1 AND clip = ?2 AND digest = ?3",
    [SEARCH_CLIP_ADD] =
        "INSERT OR IGNORE INTO clip VALUES(?7, ?1, ?2, ?3, words(?4), words(?1), ?5, ?6)",
    [SEARCH_CLIP_REMOVE] = "DELETE FROM clip WHERE channel = ?1 AND clip = ?2",
    [SEARCH_LISTED_SET] = "INSERT INTO listed VALUES(?3, ?1, ?2, ?4, " PASS_OF("?4") ")" OR_RENEW,
    [SEARCH_LISTED_REMOVE] = "DELETE FROM listed WHERE kind = ?3 AND channel = ?1 AND number = ?2",
    [SEARCH_PASS_BEGIN] =
        "INSERT INTO pass VALUES(?1, 1) ON CONFLICT(part) DO UPDATE SET n = n + 1",
    [SEARCH_CLIPS_OUTDATE] = "UPDATE listed SET pass = -1 WHERE kind = 2 AND channel = ?1",
    [SEARCH_BROADCASTS_SWEEP] = SWEEP("broadcast", "1"),
    [SEARCH_CLIPS_SWEEP] = SWEEP("clip", "2"),
    [SEARCH_LISTED_SWEEP] = "DELETE FROM " STALE,
    [SEARCH_SEEN_ADD] = "INSERT OR IGNORE INTO seen VALUES(?1)",
    [SEARCH_OFFSET_SET] = "INSERT OR REPLACE INTO position VALUES(?1, ?2, ?3)",
    [SEARCH_OFFSETS_READ] = "SELECT next FROM position WHERE topic = ?1 ORDER BY part",
    [SEARCH_BOOKMARK_SET] = "INSERT OR REPLACE INTO bookmark VALUES(?1, ?2)",
    [SEARCH_BOOKMARK_REMOVE] = "DELETE FROM bookmark WHERE part = ?1",
    [SEARCH_BOOKMARKS_READ] = "SELECT part, data FROM bookmark",
    [SEARCH_CLUSTER_SET] = "UPDATE state SET cluster = ?1 WHERE cluster <> ?1",
    [SEARCH_CHANNELS_FIND] =
        "SELECT " CHANNEL_WORDS
        " FROM channel_text JOIN channel ON channel.id = channel_text.rowid" MATCHING(
            "channel_text"),
    [SEARCH_CHANNEL_NAMED] =
        "SELECT " CHANNEL_WORDS " FROM channel WHERE name = replace(?1, ' ', '_')"
        " AND is_stream = 0 AND id > ?2 AND id <= ?3",
    [SEARCH_CHANNEL_READ] =
        "SELECT name, display_name, title, category, id < " NOT_LIVE ", is_stream,"
        " (SELECT scope FROM channel s WHERE s.name = c.name AND s.is_stream = 1)"
        " FROM channel c WHERE id = ?1",
    [SEARCH_LANGUAGE_READ] = NAMES_IN("language"),
    [SEARCH_DIALECT_READ] = NAMES_IN("dialect"),
    /* A category has the id of its first channel here: a live one, if it has any. */
    [SEARCH_CATEGORIES_FIND] =
        "SELECT category_text.rowid,"
        " (SELECT min(id) FROM channel WHERE category_id = category.id), category.words"
        " FROM category_text JOIN category ON category.id = category_text.rowid % " NOT_LIVE
            MATCHING("category_text"),
    [SEARCH_CATEGORY_READ] = "SELECT channel.category, category.n_live"
                             " FROM channel JOIN category ON category.id = channel.category_id"
                             " WHERE channel.id = ?1",
    [SEARCH_BROADCASTS_FIND] = FIND_BROADCASTS("started_text", "id", ""),
    [SEARCH_DETAILS_FIND] = FIND_BROADCASTS("started_text", "id", DETAIL_WORDS),
    [SEARCH_BROADCASTS_ALL] = ALL_BROADCASTS("id"),
    [SEARCH_BROADCAST_READ] = READ_BROADCAST("id"),
    [SEARCH_DATED_FIND] = FIND_BROADCASTS("dated_text", "dated_id", ""),
    [SEARCH_DATED_DETAILS_FIND] = FIND_BROADCASTS("dated_text", "dated_id", DETAIL_WORDS),
    [SEARCH_DATED_ALL] = ALL_BROADCASTS("dated_id"),
    [SEARCH_DATED_READ] = READ_BROADCAST("dated_id"),
    [SEARCH_CHANNELS_MAPPED] = MAPPED("channel"),
    [SEARCH_BROADCASTS_MAPPED] = MAPPED("broadcast"),
    [SEARCH_CLIPS_FIND] =
        "SELECT clip.id, clip.id, clip.title_words, clip.channel_words"
        " FROM clip_text JOIN clip ON clip.id = clip_text.rowid" MATCHING("clip_text"),
    [SEARCH_CLIP_READ] =
        "SELECT k.json, coalesce(c.display_name, k.channel)"
        " FROM clip k LEFT JOIN channel c ON c.name = k.channel AND c.is_stream = 0"
        " WHERE k.id = ?1",
    [SEARCH_GONE_APPLY] = "INSERT INTO channel_text(channel_text, rowid, " CHANNEL_COLUMNS ")"
                          " SELECT 'delete', id, " CHANNEL_COLUMNS " FROM channel_gone ORDER BY id",
    [SEARCH_NEW_APPLY] =
        "INSERT INTO channel_text(rowid, " CHANNEL_COLUMNS ") SELECT id, " CHANNEL_COLUMNS
        " FROM channel_new CROSS JOIN channel USING(id) ORDER BY channel_new.id",
    [SEARCH_GONE_CLEAR] = "DELETE FROM channel_gone",
    [SEARCH_NEW_CLEAR] = "DELETE FROM channel_new",
    /* The digest includes that it was live. */
    [SEARCH_LIVE_END] = "UPDATE OR IGNORE channel SET id = id + " NOT_LIVE " + ?1, digest = 0"
                        " WHERE id < " NOT_LIVE " AND " IS_UNSEEN,
    [SEARCH_LIVE_UNSEEN] = "SELECT 1 FROM channel WHERE id < " NOT_LIVE " AND " IS_UNSEEN,
};

const struct search_video_statements search_video_statements[SEARCH_ORDERS] = {
    [SEARCH_BY_START] = {SEARCH_BROADCASTS_FIND, SEARCH_DETAILS_FIND, SEARCH_BROADCASTS_ALL,
                         SEARCH_BROADCAST_READ},
    [SEARCH_BY_DATE] = {SEARCH_DATED_FIND, SEARCH_DATED_DETAILS_FIND, SEARCH_DATED_ALL,
                        SEARCH_DATED_READ},
};

int search_tables_create(sqlite3 *db, struct error *err)
{
    return search_db_run(db, tables, err);
}

int search_tables_create_temporary(sqlite3 *db, struct error *err)
{
    return search_db_run(db, temporary_tables, err);
}

int search_tables_complete(sqlite3 *db, struct error *err)
{
    char sql[SQL_MAX];
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < sizeof(texts) / sizeof(texts[0]); i++) {
        rc = search_db_run(db, texts[i], err);
    }
    /* For purges */
    for (const char *const *table = search_text_tables; rc == 0 && *table != NULL; table++) {
        (void)snprintf(sql, sizeof(sql), "INSERT INTO %s(%s, rank) VALUES('usermerge', 2)", *table,
                       *table);
        rc = search_db_run(db, sql, err);
    }
    return rc;
}

int search_tables_add_triggers(sqlite3 *db, struct error *err)
{
    char sql[SQL_MAX];
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < sizeof(triggers) / sizeof(triggers[0]); i++) {
        (void)snprintf(sql, sizeof(sql), "CREATE TEMP TRIGGER %s AFTER %s BEGIN %s END",
                       triggers[i].name, triggers[i].cause, triggers[i].effect);
        rc = search_db_run(db, sql, err);
    }
    return rc;
}
