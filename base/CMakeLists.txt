weir_layer(base
  SOURCES address.c error.c fault.c bytes.c admission.c auth_guard.c descriptors.c crc32c.c murmur2.c logging.c metrics.c
    env.c env_uv.c env_uv_disk.c env_uv_direct.c env_uv_io.c slab.c grow.c env_uv_net.c env_loop.c env_pair.c process.c
  PKGS libuv)
