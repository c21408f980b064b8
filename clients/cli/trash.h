/* The commands that put something into the trash; `weir trash` has the others. */
#ifndef CLIENTS_CLI_TRASH_H
#define CLIENTS_CLI_TRASH_H

int channel_delete(int argc, char **argv);
int broadcast_trash(int argc, char **argv);

#endif
