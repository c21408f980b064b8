#include "base/system/socket_options.h"

#include "base/env_ops.h"

bool env_is_encrypted(const struct env *env)
{
    return env->is_encrypted;
}

int env_connect_with_small_packets(struct env *env, const char *host, uint16_t port,
                                   env_connect_cb cb, void *data, struct env_stream **ret_stream,
                                   struct error *err)
{
    if (env->ops->connect_with_small_packets == NULL) {
        return env_connect(env, host, port, cb, data, ret_stream, err);
    }
    return env->ops->connect_with_small_packets(env, host, port, cb, data, ret_stream, err);
}

int env_stream_send_small_packets(struct env_stream *stream)
{
    const struct env_ops *ops = stream->env->ops;
    return ops->stream_send_small_packets != NULL ? ops->stream_send_small_packets(stream) : 0;
}
