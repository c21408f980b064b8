# The tests stand in for the rest of nodes/upstream.
file(GLOB relay_sources CONFIGURE_DEPENDS
  ${PROJECT_SOURCE_DIR}/nodes/upstream/cache/*.c ${PROJECT_SOURCE_DIR}/nodes/upstream/forward/*.c)
weir_test(relay_http
  SOURCES test_http.c test_cache.c test_live.c test_forward.c test_parent.c hops.c
    ${relay_sources}
    ${PROJECT_SOURCE_DIR}/media/package/path.c ${PROJECT_SOURCE_DIR}/media/package/rendition.c
    ${PROJECT_SOURCE_DIR}/media/package/form.c ${PROJECT_SOURCE_DIR}/media/package/omission.c
    ${PROJECT_SOURCE_DIR}/nodes/upstream/order.c
    ${PROJECT_SOURCE_DIR}/nodes/runtime/endpoint_lookup.c
    ${PROJECT_SOURCE_DIR}/nodes/runtime/field.c ${PROJECT_SOURCE_DIR}/views/text.c
  DEPS net base PKGS libuv jansson
  LIBS -Wl,--wrap=env_now_ns -Wl,--wrap=env_timer_start -Wl,--wrap=env_timer_start_aligned
    -Wl,--wrap=http_exempt_address)
target_include_directories(test_relay_http PRIVATE ${PROJECT_SOURCE_DIR})

set(wrapped http_server_set_filter http_header forward forwarder_new forwarder_free outbounds_new
  outbounds_free cache_new cache_free node_routes publish_route_add upstream_is_confirmed
  upstream_is_from_sibling upstream_control control_node_is_ready http_path)
list(TRANSFORM wrapped PREPEND -Wl,--wrap=)
weir_test(relay_serve SOURCES test_serve.c ${PROJECT_SOURCE_DIR}/nodes/relay/serve.c
  DEPS nodes/edge nodes/shared nodes/upstream nodes/homes store media views proto net clients/log
    log config base
  PKGS jansson LIBS ${wrapped})
target_include_directories(test_relay_serve PRIVATE ${CMAKE_BINARY_DIR}/include/nodes_main)
