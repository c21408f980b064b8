weir_test(push_host SOURCES test_push_host.c
  DEPS nodes/api nodes/shared views net store media clients/log proto log config base
  PKGS jansson libsodium libcurl)
weir_test(push_private
  SOURCES ${CMAKE_CURRENT_SOURCE_DIR}/test_push_private.c ${CMAKE_SOURCE_DIR}/tests/unit/views/feed.c
  DEPS views clients/log log proto base)
weir_two_nodes_test(notify_walk test_walk.c -Wl,--wrap=lifecycle_live,--wrap=notify_send
  -Wl,--wrap=view_cursor_step)
weir_test(mail_server SOURCES test_mail_server.c
  DEPS nodes/api nodes/shared views net store media clients/log proto log config base)
