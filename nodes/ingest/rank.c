#include "nodes/ingest/rank.h"

#include <string.h>

#include "base/text/strbuf.h"
#include "views/lifecycle/lifecycle.h"

#define SEPARATORS " /?&,:\"'"

static const struct {
    const char *name, *prefix;
} ranks[] = {
    [RANK_PLACEHOLDER] = {"placeholder", LIFECYCLE_LABEL_PLACEHOLDER},
    [RANK_PULL] = {"pull", LIFECYCLE_LABEL_CAMERA},
    [RANK_RERUN] = {"rerun", "[rerun] "},
    [RANK_BACKUP] = {"backup", "[backup] "},
    [RANK_PRIMARY] = {"primary", ""},
};

const char *rank_name(enum rank rank)
{
    return ranks[rank].name;
}

bool rank_is_unattended(enum rank rank)
{
    return rank == RANK_PULL || rank == RANK_RERUN;
}

enum rank rank_named(const char *name)
{
    for (enum rank rank = RANK_PLACEHOLDER; name != NULL && rank <= RANK_PRIMARY; rank++) {
        if (strcmp(name, ranks[rank].name) == 0) {
            return rank;
        }
    }
    return RANK_BACKUP;
}

static bool has_backup(const char *text)
{
    static const char *const words[] = {"backup", "backup=1", "backup=true", "backup=yes"};
    for (size_t n = 0; *(text += strspn(text, SEPARATORS)) != '\0'; text += n) {
        n = strcspn(text, SEPARATORS);
        for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
            if (n == strlen(words[i]) && strncasecmp(text, words[i], n) == 0) {
                return true;
            }
        }
    }
    return false;
}

enum rank rank_asked(const char *app, const char *name)
{
    return has_backup(app) || has_backup(name) ? RANK_BACKUP : RANK_PRIMARY;
}

void rank_label(enum rank rank, const char *encoder, char *ret_label, size_t size)
{
    (void)str_shorten(ret_label, size, "%s%s", ranks[rank].prefix, encoder + strspn(encoder, "["));
}

enum rank rank_of_label(const char *label)
{
    enum rank rank = RANK_PLACEHOLDER;
    while (strncmp(label, ranks[rank].prefix, strlen(ranks[rank].prefix)) != 0) {
        rank++;
    }
    return rank;
}
