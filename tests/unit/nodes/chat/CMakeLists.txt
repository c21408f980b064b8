weir_test(chat_ring SOURCES test_ring.c DEPS nodes/shared config net base)
foreach(name chat chat_rules chat_admission)
  weir_test(${name} SOURCES test_${name}.c gateway.c records.c
    DEPS nodes/chat nodes/shared nodes/homes nodes/upstream views net store media clients/log proto log config base
    PKGS libuv jansson libprotobuf-c
    LIBS -Wl,--wrap=views_submit,--wrap=views_catch_up,--wrap=map_find,--wrap=map_next)
endforeach()
set(chat_deps nodes/chat nodes/shared nodes/homes nodes/upstream views net store clients/log proto log config base)
set(wrapped views_submit views_catch_up map_find map_next views_read_begin views_caught_up
  private_is_complete env_wall_ms env_now_ns)
list(TRANSFORM wrapped PREPEND -Wl,--wrap=)
weir_test(chat_costs SOURCES test_costs.c gateway.c records.c DEPS ${chat_deps} media
  PKGS libuv jansson libprotobuf-c LIBS ${wrapped})
weir_fuzz(irc SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/irc.c DEPS ${chat_deps})
weir_fuzz(chat_link SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/chat_link.c DEPS nodes/chat proto base)
set(wrapped views_submit views_catch_up map_find map_next upstream_choose upstream_failed
  health_hold_down health_is_held_down drain_refuses_viewers drain_is_due
  upstream_is_confirmed upstream_is_downstream upstream_listen
  relays_identify_link relays_still_valid relays_node_is_current relays_node_is_fresh)
list(TRANSFORM wrapped PREPEND -Wl,--wrap=)
weir_test(chat_feed SOURCES test_feed.c next_hop.c gateway.c records.c DEPS ${chat_deps} media
  PKGS libuv jansson libprotobuf-c LIBS ${wrapped})
list(FILTER wrapped EXCLUDE REGEX "upstream_|health_|drain_")
weir_test(chat_link SOURCES test_link.c gateway.c records.c DEPS ${chat_deps} media
  PKGS libuv jansson libprotobuf-c LIBS ${wrapped})
weir_fuzz(chat_feed SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/chat_feed.c DEPS ${chat_deps})
weir_test(chat_uplink SOURCES test_uplink.c ${PROJECT_SOURCE_DIR}/nodes/chat/link/uplink.c
  ${PROJECT_SOURCE_DIR}/nodes/upstream/links/hop_link.c
  DEPS net base PKGS libuv jansson LIBS -Wl,--wrap=env_now_ns,--wrap=http_dial_upgrade)
target_include_directories(test_chat_uplink PRIVATE ${PROJECT_SOURCE_DIR})
set(wrapped views_submit views_catch_up map_find map_next homes_partition homes_partitions
  homes_serves chat_is_away lifecycle_live uplink_connect uplink_tick chat_link_put
  frame_stream_unsent)
list(TRANSFORM wrapped PREPEND -Wl,--wrap=)
weir_test(chat_forward SOURCES test_forward.c far_end.c gateway.c records.c DEPS ${chat_deps} media
  PKGS libuv jansson libprotobuf-c LIBS ${wrapped})
set(wrapped views_submit views_catch_up map_find map_next uplink_connect uplink_tick chat_link_put
  frame_stream_unsent)
list(TRANSFORM wrapped PREPEND -Wl,--wrap=)
weir_test(chat_claims SOURCES test_claims.c far_end.c gateway.c records.c DEPS ${chat_deps} media
  PKGS libuv jansson libprotobuf-c LIBS ${wrapped})
