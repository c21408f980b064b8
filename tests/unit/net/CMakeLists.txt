weir_test(http_parse SOURCES http/test_parse.c DEPS net base)
weir_test(http SOURCES http/test_http.c DEPS net base PKGS libuv
  LIBS -Wl,--wrap=env_timer_start)
weir_test(totp SOURCES test_totp.c DEPS net base)
weir_test(http_networks SOURCES http/test_networks.c DEPS net base)
weir_test(http_budget SOURCES http/test_budget.c DEPS net base)
weir_test(http_select SOURCES http/test_select.c DEPS net base)
weir_test(http_entity SOURCES http/test_entity.c DEPS net base PKGS libuv zlib)
# The same tests over encrypted sockets: that is how nodes speak HTTP to one another.
weir_test(http_tls SOURCES http/test_http.c DEPS net base PKGS libuv
  LIBS -Wl,--wrap=env_timer_start)
target_compile_definitions(test_http_tls PRIVATE HTTP_OVER_TLS)
weir_test(http_time SOURCES http/test_time.c DEPS net base PKGS libuv
  LIBS -Wl,--wrap=env_timer_start)
weir_test(http_limits SOURCES http/test_limits.c DEPS net base PKGS libuv)
weir_test(http_file SOURCES http/test_file.c DEPS net base PKGS libuv)
weir_test(tls SOURCES test_tls.c DEPS net base)
weir_test(push_crypto SOURCES test_push_crypto.c DEPS net base PKGS libsodium openssl)
weir_test(ws SOURCES test_ws.c DEPS net base PKGS libuv)
weir_test(ws_tls SOURCES test_ws.c DEPS net base PKGS libuv)
target_compile_definitions(test_ws_tls PRIVATE WS_OVER_TLS)
weir_fuzz(http SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/http.c DEPS net base)
weir_fuzz(http_select SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/http_select.c DEPS net base)
weir_fuzz(ws_client SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/ws_client.c DEPS net base)
