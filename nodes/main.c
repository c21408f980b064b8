/* The program `weir`: a sandboxed child of a node, or else the command line. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/fault.h"
#include "base/system/oom.h"
#include "base/system/systemd.h"
#include "base/timing/timing.h"
#include "clients/cli/terminal/filter.h"
#include "clients/cli/terminal/secrets.h"
#include "media/image/alert.h"
#include "media/image/artwork.h"
#include "media/image/emote.h"
#include "media/image/logo.h"
#include "media/image/picture.h"
#include "media/input/file/convert.h"
#include "media/input/pull/puller.h"
#include "media/input/rerun/process.h"
#include "media/input/sound/alert.h"
#include "media/input/sound/process.h"
#include "media/input/speech/process.h"
#include "media/input/srt/receiver.h"
#include "media/input/whip/receiver.h"
#include "media/package/mp4_worker.h"
#include "media/text/caption_file.h"
#include "media/worker/worker.h"
#include "nodes/api/accounts/hasher.h"
#include "nodes/commands/table.h"
#include "nodes/doctor/command.h"
#include "nodes/program/node.h"
#include "nodes/relay/command.h"
#include "nodes/runtime/children/table.h"

static const struct cli_group program_groups[] = {
    {"node", "run a node of the cluster", CLI_ONLY(node_command)},
    {"relay", "serve the viewers of a site, without its data", CLI_ONLY(relay_command)},
    {"doctor", "check a node, its machine and the services that it uses", CLI_ONLY(doctor_command)},
    {0},
};

/* Otherwise the next file or socket would become a closed standard stream. The replacement fails
 * when it is used, as a closed stream does. */
static void occupy_standard_streams(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) < 0 && errno == EBADF &&
            open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY) != fd) {
            return;
        }
    }
}

/* Without an argument, `weir captions` is a group of commands. */
static bool names_child(const char *word, enum child_kind kind)
{
    size_t len = strlen(child_table[kind].verb);
    return strncmp(word, child_table[kind].verb, len) == 0 &&
           (word[len] == ':' || (word[len] == '\0' && kind != CHILD_CAPTIONS));
}

#define RUN(kind, verb, memory_mib, deadline_s, rank, call)                                        \
    case CHILD_##kind:                                                                             \
        oom_set_rank(rank);                                                                        \
        return (call);

static int run_child(enum child_kind kind, const char *colon)
{
    const char *argument = colon != NULL ? colon + 1 : NULL;
    unsigned long memory = (unsigned long)child_table[kind].memory_mib << 20;
    switch (kind) {
        CHILD_TABLE(RUN)
    default:
        abort();
    }
}

int main(int argc, char **argv)
{
    occupy_standard_streams();
    systemd_detect_journal();
#ifdef WEIR_FAULTS
    if (!faults_begin()) {
        return CLI_USAGE;
    }
#endif
    cli_accept_h(argc, argv);
    for (enum child_kind kind = 0; argc == 2 && kind < CHILD_KINDS; kind++) {
        if (names_child(argv[1], kind)) {
            return run_child(kind, strchr(argv[1], ':'));
        }
    }
    terminal_secrets_find(argc, argv);
    terminal_filter_install();
    (void)on_exit(cli_on_exit, NULL);
    struct error err = {0};
    if (timing_read_environment(&err) != 0) {
        (void)fprintf(stderr, "%sweir: %s\n", systemd_priority(LOG_ERROR), err.text);
        return CLI_USAGE;
    }
    return commands_main(program_groups, argc, argv);
}
