weir_test(store SOURCES test_store.c DEPS store media net config base PKGS libuv)
weir_test(store_blocks SOURCES test_store_blocks.c LIBS -Wl,--wrap=fcntl,--wrap=pwritev
  DEPS store media net config base PKGS libuv)
weir_test(store_cache SOURCES test_store_cache.c DEPS store media net config base)
weir_test(store_cluster SOURCES test_store_cluster.c LIBS -Wl,--wrap=env_timer_start DEPS store media net config base PKGS libuv)
weir_test(store_nomem SOURCES test_store_nomem.c
  LIBS -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc DEPS store media net config base PKGS libuv)
weir_test(store_place SOURCES test_store_place.c DEPS store media net config base)
weir_test(store_erase SOURCES test_store_erase.c DEPS store media net config base PKGS libuv)
weir_test(store_suspect SOURCES test_store_suspect.c DEPS store media net config base PKGS libuv)
weir_test(video_health SOURCES test_video_health.c DEPS store base)
weir_test(s3 SOURCES test_s3.c DEPS store net base)
weir_fuzz(s3 SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/s3.c DEPS store net base)
