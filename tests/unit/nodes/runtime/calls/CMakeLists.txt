set(deps nodes/shared nodes/upstream nodes/homes views store media net clients/log proto
    log config base)
weir_test(calls SOURCES test_calls.c DEPS ${deps} PKGS jansson libuv
  LIBS -Wl,--wrap=homes_route,--wrap=homes_serves,--wrap=homes_partitions,--wrap=homes_fronts
    -Wl,--wrap=upstream_home_failed,--wrap=env_timer_start,--wrap=homes_are_divided
    -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
weir_fuzz(calls SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/calls.c DEPS ${deps})
