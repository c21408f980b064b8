/* `weir relay`: serves viewers until SIGINT or SIGTERM. Returns the exit status. */
#ifndef NODES_RELAY_COMMAND_H
#define NODES_RELAY_COMMAND_H

int relay_main(int argc, char **argv);

#endif
