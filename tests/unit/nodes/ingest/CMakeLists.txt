weir_test(ingest_backlog SOURCES test_backlog.c DEPS nodes/ingest store media config base)
weir_test(ingest_stream_key SOURCES test_stream_key.c DEPS nodes/shared views clients/log log config base)
weir_test(ingest_browser SOURCES test_browser.c
  LIBS -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc DEPS nodes/ingest base)
weir_fuzz(browser_messages SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/inputs/browser_messages.c
  DEPS nodes/ingest base)
weir_test(ingest_silence SOURCES test_silence.c DEPS nodes/ingest config base)
weir_test(ingest_reach SOURCES test_reach.c DEPS nodes/ingest config base)
weir_test(ingest_redirect SOURCES test_redirect.c DEPS nodes/ingest config base)
weir_test(ingest_pace SOURCES test_pace.c LIBS virtual_env DEPS nodes/ingest base)
weir_test(ingest_health SOURCES test_health.c DEPS nodes/ingest media base)
weir_test(ingest_machine SOURCES test_machine.c DEPS nodes/ingest nodes/shared views store media net clients/log log config base)
weir_test(ingest_position SOURCES test_position.c
  DEPS nodes/ingest store media views clients/log log config base PKGS jansson)

add_library(virtual_env STATIC virtual_env.c)
target_include_directories(virtual_env PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(virtual_env PUBLIC weir_base PRIVATE weir_flags PkgConfig::cmocka)
set(view_wraps
  -Wl,--wrap=views_caught_up,--wrap=views_partition,--wrap=views_offset,--wrap=views_ready
  -Wl,--wrap=views_running_are_ready)
weir_test(ingest_feed SOURCES test_feed.c current_view.c
  LIBS virtual_env ${view_wraps}
    -Wl,--wrap=call_node,--wrap=call_cancel,--wrap=http_call_cancel,--wrap=http_dial_upgrade
    -Wl,--wrap=views_submit,--wrap=views_rules,--wrap=lifecycle_live
  DEPS nodes/ingest nodes/shared nodes/homes views store media net clients/log log proto config base)
weir_test(ingest_throttle SOURCES test_throttle.c DEPS nodes/ingest base)
weir_test(ingest_delay SOURCES test_delay.c DEPS nodes/ingest base)
set(cluster_wraps -Wl,--wrap=call_node,--wrap=call_cancel,--wrap=call_serve,--wrap=call_reply)
weir_test(ingest_failover SOURCES test_failover.c cluster_world.c current_view.c
  LIBS virtual_env ${view_wraps} ${cluster_wraps}
    -Wl,--wrap=weir_offsets,--wrap=call_hold,--wrap=call_wake,--wrap=client_node_silent_ns
    -Wl,--wrap=call_state,--wrap=offsets_set_deadline
  DEPS nodes/ingest nodes/shared nodes/homes views store media net clients/log log proto config base)
weir_test(ingest_grace SOURCES test_grace.c cluster_world.c
  LIBS virtual_env ${cluster_wraps} -Wl,--wrap=views_ready,--wrap=views_partition
    -Wl,--wrap=views_running_are_ready,--wrap=views_withhold_secrets
    -Wl,--wrap=views_offset,--wrap=lifecycle_live_each,--wrap=views_submit_message
    -Wl,--wrap=published_live,--wrap=views_support
  DEPS nodes/ingest nodes/shared nodes/homes views store media net clients/log log proto config base)
set(session_wraps ${view_wraps})
foreach(f rtmp_new rtmp_free rtmp_receive rtmp_output rtmp_encoder rtmp_publish_accept rtmp_publish_reject
        rtmp_publish_abort rtmp_set_pool feed_new feed_free feed_track feed_finish feed_is_watched
        feed_gap feed_working_node failover_tick presence_report feed_skip_ahead
        views_submit lifecycle_live grace_is_paused grace_is_stalled views_rules
        views_commits_are_slow
        accounts_by_stream_key accounts_may_stream lifecycle_broadcasts disk_space_get
        stream_settings_get outputs_tick standby_tick refusal_store refusal_clear hold_get)
  list(APPEND session_wraps -Wl,--wrap=${f})
endforeach()
foreach(name session ranks watchdog)
  weir_test(ingest_${name} SOURCES test_${name}.c session_world.c current_view.c session_ignored.c
    LIBS virtual_env ${session_wraps}
    DEPS nodes/ingest nodes/shared views store media net clients/log log proto config base
    PKGS libprotobuf-c)
endforeach()
weir_test(ingest_outage
  SOURCES test_outage.c session_world.c current_view.c session_ignored.c
  LIBS virtual_env ${session_wraps} -Wl,--wrap=relays_video_is_confirmed
  DEPS nodes/ingest nodes/shared views store media net clients/log log proto config base
    nodes/upstream
  PKGS libprotobuf-c)
weir_test(ingest_wrong_keys
  SOURCES test_wrong_keys.c session_world.c current_view.c session_ignored.c
  LIBS virtual_env ${session_wraps} -Wl,--wrap=auth_failed,--wrap=udp_input_new
    -Wl,--wrap=child_send_message
  DEPS nodes/ingest nodes/shared views store media media/input net clients/log log proto config base
  PKGS libprotobuf-c)
set(role_wraps)
foreach(f env_listen env_listener_data views_listen views_unlisten call_serve
        isolation_is_evident machine_new grace_new answers_start answers_stop
        pulls_new pulls_free reruns_new reruns_free browser_input_new)
  list(APPEND role_wraps -Wl,--wrap=${f})
endforeach()
weir_test(ingest_seats
  SOURCES test_seats.c role_world.c session_world.c current_view.c session_ignored.c
  LIBS virtual_env ${session_wraps} ${role_wraps}
  DEPS nodes/ingest nodes/shared nodes/homes views store media media/input net clients/log log proto
    config base
  PKGS libprotobuf-c)
weir_test(ingest_hold SOURCES test_hold.c
  LIBS virtual_env -Wl,--wrap=channel_setting_get,--wrap=channel_setting_store
    -Wl,--wrap=views_ready,--wrap=views_caught_up,--wrap=views_support,--wrap=private_at_level
    -Wl,--wrap=private_is_complete
  DEPS nodes/shared views store media net clients/log log proto config base PKGS jansson)
weir_fuzz(encoder_hold SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/encoder_hold.c
  DEPS nodes/shared nodes/homes views store net clients/log log proto config base)
weir_test(ingest_standby SOURCES test_standby.c LIBS -Wl,--wrap=call_node
  DEPS nodes/ingest nodes/shared nodes/homes views store media net clients/log log proto config base)
set(tracker_wraps)
foreach(f node_serves_channel views_caught_up views_partition
        views_offset lifecycle_live call_home call_cancel)
  list(APPEND tracker_wraps -Wl,--wrap=${f})
endforeach()
weir_test(ingest_tracker SOURCES test_tracker.c LIBS ${tracker_wraps}
  DEPS nodes/ingest nodes/shared nodes/homes views store media net clients/log proto log config base
  PKGS jansson)
weir_test(legacy_media SOURCES test_legacy_media.c
  DEPS nodes/shared nodes/homes views store media net clients/log proto log config base
  PKGS jansson libprotobuf-c)
weir_test(whip_candidates SOURCES test_candidates.c DEPS nodes/ingest net base)
weir_test(stage_forwarding SOURCES test_stage_forwarding.c
  LIBS virtual_env -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc
    -Wl,--wrap=call_serve,--wrap=call_reply,--wrap=call_fail,--wrap=child_send_message
    -Wl,--wrap=gathering_start,--wrap=gathering_cancel,--wrap=env_timer_init
  DEPS nodes/ingest nodes/shared views store media media/input net clients/log log proto config base
  PKGS jansson libprotobuf-c)
