/* The short code that a user copies from a device (RFC 8628, section 6.1). It has eight of twenty
 * consonants, so it has 34 bits, forms no words, and needs one keyboard layout. Pure. */
#ifndef NODES_API_ACCOUNTS_USER_CODE_H
#define NODES_API_ACCOUNTS_USER_CODE_H

#include <stdbool.h>

#define USER_CODE_SIZE sizeof("WDJB-MJHT")

/* The user code is a hash of the device code, so it tells nothing about that secret. */
void user_code_of(const char *device_code, char ret_code[USER_CODE_SIZE]);
/* Takes it in any case and width, with any blanks and punctuation. False: it can't be a code. */
bool user_code_parse(const char *typed, char ret_code[USER_CODE_SIZE]);

#endif
