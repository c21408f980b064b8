/* The program `weir`. `weir node` runs a node. A node starts `weir worker` for each stream it
 * transcodes. Everything else is the command line. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/fault.h"
#include "base/system/systemd.h"
#include "clients/cli/terminal/filter.h"
#include "clients/cli/terminal/secrets.h"
#include "media/image/artwork.h"
#include "media/image/emote.h"
#include "media/image/logo.h"
#include "media/image/picture.h"
#include "media/input/file/convert.h"
#include "media/input/pull/puller.h"
#include "media/input/rerun/process.h"
#include "media/input/sound/process.h"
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

#define WORKER_FD 3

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
    if (argc == 2 && strcmp(argv[1], "worker") == 0) {
        return media_worker_main(WORKER_FD, NULL);
    }
    if (argc == 2 && strncmp(argv[1], "worker:", strlen("worker:")) == 0) {
        return media_worker_main(WORKER_FD, argv[1] + strlen("worker:"));
    }
    if (argc == 2 && strncmp(argv[1], CAPTION_FILE_VERB, strlen(CAPTION_FILE_VERB)) == 0) {
        return caption_file_main(PICTURE_FD, argv[1] + strlen(CAPTION_FILE_VERB));
    }
    if (argc == 2 && strcmp(argv[1], "hasher") == 0) {
        return hasher_main(HASHER_FD);
    }
    if (argc == 2 && strcmp(argv[1], "logo") == 0) {
        return media_picture_main(PICTURE_FD, logo_convert);
    }
    if (argc == 2 && strcmp(argv[1], "picture") == 0) {
        return media_picture_main(PICTURE_FD, picture_convert);
    }
    if (argc == 2 && strcmp(argv[1], "emote") == 0) {
        return media_picture_main(PICTURE_FD, emote_convert);
    }
    if (argc == 2 && strcmp(argv[1], "banner") == 0) {
        return media_picture_main(PICTURE_FD, artwork_convert_banner);
    }
    if (argc == 2 && strcmp(argv[1], "offline-picture") == 0) {
        return media_picture_main(PICTURE_FD, artwork_convert_offline);
    }
    if (argc == 2 && strcmp(argv[1], "splice") == 0) {
        return splice_process_main(WORKER_FD);
    }
    if (argc == 2 && strcmp(argv[1], "sound") == 0) {
        return sound_process_main(WORKER_FD);
    }
    if (argc == 2 && strcmp(argv[1], "convert") == 0) {
        return file_convert_main(WORKER_FD);
    }
    if (argc == 2 && strcmp(argv[1], "mp4") == 0) {
        return mp4_worker_main(WORKER_FD);
    }
    if (argc == 2 && strcmp(argv[1], "whip") == 0) {
        return whip_receiver_main();
    }
    if (argc == 2 && strcmp(argv[1], "pull") == 0) {
        return puller_main();
    }
    if (argc == 2 && strcmp(argv[1], "srt") == 0) {
        return srt_receiver_main();
    }
    terminal_secrets_find(argc, argv);
    terminal_filter_install();
    (void)on_exit(cli_on_exit, NULL);
    return commands_main(program_groups, argc, argv);
}
