weir_test(push_host SOURCES test_push_host.c
  DEPS nodes/api nodes/common views net store media clients/log proto log config base
  PKGS jansson libsodium libcurl)
weir_test(push_private
  SOURCES ${CMAKE_CURRENT_SOURCE_DIR}/test_push_private.c ${CMAKE_SOURCE_DIR}/tests/unit/views/feed.c
  DEPS views clients/log log proto base)
weir_test(push_job
  SOURCES ${CMAKE_CURRENT_SOURCE_DIR}/test_push_job.c ${CMAKE_SOURCE_DIR}/tests/unit/views/feed.c
    ${CMAKE_SOURCE_DIR}/tests/unit/views/fake_log.c
  DEPS nodes/api nodes/common views net store media clients/log proto log config base
  PKGS jansson libuv openssl
  LIBS -Wl,--wrap=weir_topic,--wrap=weir_produce,--wrap=weir_offsets,--wrap=weir_consume
    -Wl,--wrap=weir_consumer_close,--wrap=weir_consumer_pause,--wrap=accounts_follow)
