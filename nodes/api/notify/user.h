/* How users are notified: their settings, and the browsers that get web push. In the topic
 * `private`, endpoints and keys encrypted. Loop thread. */
#ifndef NODES_API_NOTIFY_USER_H
#define NODES_API_NOTIFY_USER_H

#include "net/push_crypto.h"
#include "nodes/api/notify/push_host.h"
#include "nodes/api/request.h"
#include "views/accounts/private.h"

#define NOTIFY_DEVICES_MAX 16 /* per user */
#define NOTIFY_DEVICE_NAME 64 /* bytes */
#define NOTIFY_ID_SIZE     17

struct notify_settings {
    bool push, mail;
};
/* Without a record: push, and no mails. */
int notify_settings(struct views *views, const char *user, struct notify_settings *ret_settings);

struct notify_device {
    char id[NOTIFY_ID_SIZE]; /* follows from the endpoint */
    char name[NOTIFY_DEVICE_NAME + 1];
    char endpoint[PUSH_URL_MAX];
    struct push_keys keys;
    int64_t created_ms;
};
void notify_device_id(const char *endpoint, char ret_id[NOTIFY_ID_SIZE]);
/* False: somebody else has used this browser since, and gets its notifications. */
bool notify_device_belongs(struct api *api, const char *user, const char *id);
/* WEIR_ENOTFOUND: the user has no such device. */
int notify_device(struct api *api, const char *user, const char *id,
                  struct notify_device *ret_device);
/* Of the request's user, who becomes the only one with this browser. */
bool notify_device_put(struct api_request *req, const struct notify_device *device);
void notify_device_start_erase(struct api_request *req, const char *user, const char *id);
/* USER.ID: returns ID; USER: returns "". */
const char *notify_split(const char *name, char ret_user[NAME_LEN_MAX + 1]);
/* Members id, name and created_ms of each device. NULL: out of memory, or the store failed. */
json_t *notify_devices(struct api *api, const char *user);

/* Erases the settings and devices of req->user. */
bool notify_erase(struct api_request *req);

#endif
