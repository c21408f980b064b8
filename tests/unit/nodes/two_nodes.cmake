# A test with two_nodes.h. More arguments are options of the linker.
function(weir_two_nodes_test name source)
  set(unit ${CMAKE_SOURCE_DIR}/tests/unit)
  weir_test(${name}
    SOURCES ${source} ${unit}/nodes/two_nodes.c ${unit}/views/fake_log.c ${unit}/views/feed.c
    DEPS nodes/api nodes/shared nodes/homes views net store media clients/log proto log config base
    PKGS jansson libuv openssl
    LIBS -Wl,--wrap=weir_topic,--wrap=weir_produce,--wrap=weir_offsets,--wrap=weir_consume
      -Wl,--wrap=weir_consumer_close,--wrap=weir_consumer_pause,--wrap=client_binding ${ARGN})
endfunction()
