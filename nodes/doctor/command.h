/* weir doctor: checks a node, its machine and the services that its configuration names. */
#ifndef NODES_DOCTOR_COMMAND_H
#define NODES_DOCTOR_COMMAND_H

/* Returns a cli_exit. */
int doctor_main(int argc, char **argv);

#endif
