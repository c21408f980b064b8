/* Commands that act on other people's accounts and channels. */
#ifndef CLIENTS_CLI_STAFF_H
#define CLIENTS_CLI_STAFF_H

int user_suspend(int argc, char **argv);
int user_restore(int argc, char **argv);
int user_delete(int argc, char **argv);
int user_remove_factor(int argc, char **argv);
int user_remove_picture(int argc, char **argv);
int channel_suspend(int argc, char **argv);
int channel_restore(int argc, char **argv);
int channel_remove_clip(int argc, char **argv);
int channel_remove_emote(int argc, char **argv);
int channel_owner(int argc, char **argv);
int user_reuse(int argc, char **argv);
int user_actions(int argc, char **argv);

#endif
