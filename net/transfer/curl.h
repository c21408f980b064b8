/* One try of a transfer as a handle of libcurl. Only for net/; on the transfers' thread. */
#ifndef NET_TRANSFER_CURL_H
#define NET_TRANSFER_CURL_H

#include <curl/curl.h>

#include "net/transfer.h"

/* Sets transfer->curl. False: transfer->error says why not. */
bool transfer_curl_open(struct transfer *transfer);
/* Fills in the result, and frees the handle. */
void transfer_curl_close(struct transfer *transfer, CURLcode code);

#endif
