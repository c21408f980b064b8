weir_test(bytes SOURCES test_bytes.c DEPS base)
weir_test(env_cost SOURCES test_env_cost.c
  LIBS -Wl,--wrap=uv_write,--wrap=fdatasync,--wrap=posix_fadvise DEPS base PKGS libuv)
weir_test(metrics SOURCES test_metrics.c DEPS base)
weir_test(env_uv SOURCES test_env_uv.c LIBS -Wl,--wrap=calloc -Wl,--wrap=uv_async_send
  -Wl,--wrap=pthread_mutex_lock -Wl,--wrap=pthread_mutex_unlock DEPS base PKGS libuv)
weir_test(process SOURCES test_process.c DEPS base PKGS libuv)
weir_test(slab SOURCES test_slab.c DEPS base)
weir_test(grow SOURCES test_grow.c LIBS -Wl,--wrap=realloc DEPS base)
weir_test(admission SOURCES test_admission.c DEPS base)
weir_test(descriptors SOURCES test_descriptors.c DEPS base PKGS libuv)
weir_test(env_pair SOURCES test_env_pair.c DEPS base PKGS libuv)
weir_test(scheduler SOURCES test_scheduler.c DEPS base)
weir_test(map SOURCES test_map.c LIBS -Wl,--wrap=calloc DEPS base)
