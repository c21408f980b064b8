weir_test(data_dir SOURCES test_data_dir.c ${CMAKE_SOURCE_DIR}/nodes/program/data_dir.c DEPS config base PKGS libuv)
weir_test(node_rules SOURCES test_node_rules.c
  DEPS nodes/maintenance nodes/shared nodes/homes store media views proto net clients/log log config base
  PKGS libuv LIBS -Wl,--wrap=weir_produce -Wl,--wrap=homes_upgrade)
weir_test(homes_members SOURCES test_homes_members.c LIBS log_harness DEPS nodes/homes log config base)
weir_test(homes_lists SOURCES test_homes_lists.c LIBS log_harness
  DEPS nodes/homes proto net clients/log log config base)
weir_test(routes SOURCES runtime/test_routes.c DEPS nodes/shared store media views net clients/log log config base)
weir_test(pass SOURCES site/test_pass.c DEPS proto nodes/shared store media views net clients/log log config base nodes/upstream)
weir_test(rounds SOURCES services/test_rounds.c
  DEPS nodes/shared nodes/upstream nodes/homes store media views proto net clients/log log config base
  LIBS -Wl,--wrap=env_now_ns,--wrap=env_timer_start,--wrap=node_serves,--wrap=views_partitions
    -Wl,--wrap=client_reaches_replicas,--wrap=views_partition_caught_up
    -Wl,--wrap=weir_client_no_majority_ns,--wrap=views_current
    -Wl,--wrap=views_partition,--wrap=accounts_roles,--wrap=accounts_audience
    -Wl,--wrap=views_catch_up_partition,--wrap=views_catch_up_screened)
weir_test(leases SOURCES services/test_leases.c ../views/feed.c
  DEPS nodes/shared nodes/upstream nodes/homes store media views proto net clients/log log config
    base
  LIBS -Wl,--wrap=env_now_ns,--wrap=env_wall_ms,--wrap=node_serves_channel)
weir_test(purges SOURCES services/test_purges.c
  DEPS nodes/shared nodes/upstream nodes/homes store media views proto net clients/log log config base
  LIBS -Wl,--wrap=views_listen,--wrap=views_partition_caught_up,--wrap=node_serves
  -Wl,--wrap=purge_copies_are_needed,--wrap=confirmation_now_us,--wrap=env_wall_ms)
weir_test(relay_changes SOURCES services/test_relay_changes.c
  DEPS nodes/shared nodes/upstream nodes/homes store media views proto net clients/log log config base
  PKGS jansson LIBS -Wl,--wrap=call_serve,--wrap=call_home,--wrap=call_reply,--wrap=call_fail
  -Wl,--wrap=homes_serves,--wrap=confirmation_now_us,--wrap=env_random_u64
  -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
weir_test(speech_cues SOURCES site/test_transcript.c
  DEPS nodes/shared store media views net clients/log proto log config base)
weir_test(speech_queue SOURCES services/test_speech_queue.c
  DEPS nodes/shared store media views net clients/log proto log config base
  PKGS libuv LIBS -Wl,--wrap=call_serve,--wrap=call_reply,--wrap=await_fanout)
weir_fuzz(speech_response SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/text/speech_response.c
  DEPS nodes/shared store media views net clients/log proto log config base)
weir_test(stage_roster SOURCES services/stage/test_roster.c
  DEPS nodes/shared nodes/homes store media views net clients/log proto log config base PKGS jansson)
weir_test(stage_messages SOURCES services/stage/test_messages.c
  DEPS nodes/shared store media views net clients/log proto log config base PKGS jansson)
weir_test(stage_routing SOURCES services/stage/test_routing.c
  DEPS nodes/shared store media views net clients/log proto log config base
  LIBS virtual_env -Wl,--wrap=call_node,--wrap=call_cancel,--wrap=node_with_id,--wrap=whip_nodes
  -Wl,--wrap=channel_owner_of)
weir_fuzz(stage_messages SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/inputs/stage_messages.c
  DEPS nodes/shared store media views net clients/log proto log config base)
weir_test(children SOURCES runtime/test_children.c LIBS virtual_env ${fake_process}
  DEPS nodes/shared media/input media proto base)
weir_test(disk_forecast SOURCES runtime/test_disk_forecast.c
  DEPS nodes/shared nodes/detour nodes/homes store media views proto net clients/log log config
    base)
weir_test(token_scope SOURCES runtime/test_token_scope.c
  DEPS nodes/shared nodes/detour nodes/homes store media views proto net clients/log log config
    base)
weir_test(log_allowance SOURCES runtime/test_log_allowance.c
  DEPS nodes/shared nodes/detour nodes/homes store media views proto net clients/log log config
    base)
weir_test(problems SOURCES runtime/test_problems.c
  DEPS nodes/shared nodes/detour nodes/homes store media views proto net clients/log log config base
  PKGS jansson)
weir_test(fair_list SOURCES site/test_fair_list.c
  DEPS nodes/shared store media views net clients/log proto log config base PKGS jansson)
weir_test(ban_lists SOURCES site/gate/test_ban_lists.c ../views/feed.c
  DEPS nodes/shared nodes/upstream nodes/homes store media views proto net clients/log log config
    base
  LIBS -Wl,--wrap=env_now_ns,--wrap=env_wall_ms)
weir_test(stage_rights SOURCES site/test_stage.c ../views/stage/records.c ../views/feed.c
  DEPS nodes/shared nodes/upstream nodes/homes store media views proto net clients/log log config
    base
  LIBS -Wl,--wrap=env_now_ns,--wrap=env_wall_ms,--wrap=node_submit_detached)
weir_test(refusals_of_watchers SOURCES site/test_refusals.c ../views/feed.c
  DEPS nodes/shared nodes/upstream nodes/homes store media views proto net clients/log log config
    base
  LIBS -Wl,--wrap=http_respond,--wrap=env_wall_ms)
weir_test(decision SOURCES site/test_decision.c
  DEPS nodes/shared store media views net clients/log proto log config base)
weir_test(watch_ticket SOURCES site/test_watch_ticket.c
  DEPS nodes/shared store media views net clients/log log config base)
weir_fuzz(upload_wire SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/upload/upload_wire.c
  DEPS nodes/api media/input media views clients/log log proto config base)
weir_fuzz(alert_style SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/alerts/style.c
  DEPS nodes/shared store media views net clients/log log config base)
weir_fuzz(watch_ticket SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/watch_ticket.c
  DEPS nodes/shared store media views net clients/log log config base)
target_include_directories(test_data_dir PRIVATE ${CMAKE_BINARY_DIR}/include/nodes_main)
weir_test(directory SOURCES test_directory.c ${CMAKE_SOURCE_DIR}/nodes/program/directory.c DEPS clients/log log config base)
target_include_directories(test_directory PRIVATE ${CMAKE_BINARY_DIR}/include/nodes_main)
weir_test(ready SOURCES test_ready.c ${CMAKE_SOURCE_DIR}/nodes/program/ready.c
  DEPS nodes/shared nodes/homes store media views net clients/log log config base)
target_include_directories(test_ready PRIVATE ${CMAKE_BINARY_DIR}/include/nodes_main)
weir_test(handover_wait
  SOURCES test_handover_wait.c ${CMAKE_SOURCE_DIR}/nodes/program/handover_wait.c DEPS base)
target_include_directories(test_handover_wait PRIVATE ${CMAKE_BINARY_DIR}/include/nodes_main)
weir_test(own_topics SOURCES test_topics.c ${CMAKE_SOURCE_DIR}/nodes/program/topics.c DEPS nodes/broker log proto config base PKGS libuv)
target_include_directories(test_own_topics PRIVATE ${CMAKE_BINARY_DIR}/include/nodes_main)
weir_two_nodes_test(task_listing runtime/test_task_listing.c)
weir_two_nodes_test(task_order runtime/test_task_order.c)
weir_two_nodes_test(task_queue runtime/test_task_queue.c)
weir_two_nodes_test(pictures services/test_pictures.c
  -Wl,--wrap=consume_by_batch,--wrap=homes_serves,--wrap=homes_serves_channel
  -Wl,--wrap=env_file_pwrite,--wrap=env_file_pread,--wrap=env_unlink
  -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
weir_test(crowds SOURCES services/test_crowds.c
  DEPS nodes/shared nodes/upstream nodes/homes store media views proto net clients/log log config base
  PKGS jansson)
weir_test(schedule SOURCES site/test_schedule.c
  DEPS nodes/shared nodes/homes store media views proto net clients/log log config base PKGS libuv)
weir_fuzz(zone SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/zone.c
  DEPS nodes/shared views net store media clients/log proto log config base)
weir_fuzz(event_times SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/event_times.c
  DEPS nodes/shared views net store media clients/log proto log config base)
weir_test(data_access SOURCES test_data_access.c ${CMAKE_SOURCE_DIR}/nodes/program/data_access.c DEPS base)
target_include_directories(test_data_access PRIVATE ${CMAKE_BINARY_DIR}/include/nodes_main)
foreach(name eraser migrator)
  weir_two_nodes_test(${name} test_${name}.c weir_nodes_maintenance)
endforeach()
weir_test(relay_cores SOURCES test_relay_cores.c ${CMAKE_SOURCE_DIR}/nodes/relay/cores/balance.c
  ${CMAKE_SOURCE_DIR}/nodes/relay/cores/rescue.c
  ${CMAKE_SOURCE_DIR}/nodes/relay/cores/metrics_sum.c DEPS nodes/upstream net config base
  PKGS jansson libuv LIBS -Wl,--wrap=env_now_ns)
target_include_directories(test_relay_cores PRIVATE ${CMAKE_BINARY_DIR}/include/nodes_main)
weir_test(json_duration SOURCES runtime/test_json_duration.c DEPS nodes/shared net base PKGS jansson)
weir_test(first_names SOURCES runtime/test_first_names.c DEPS nodes/shared views base)
weir_test(json_build SOURCES runtime/test_json_build.c DEPS nodes/shared net base PKGS jansson)
weir_test(transcript_index SOURCES services/transcripts/test_transcript_index.c
  DEPS nodes/shared views clients/log proto log base PKGS libuv sqlite3)
weir_fuzz(transcript_file SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/search/transcript_file.c
  ${CMAKE_SOURCE_DIR}/tests/fuzz/search/stored.c
  DEPS nodes/shared views clients/log proto log base)
weir_test(search_thread SOURCES services/test_search_thread.c
  DEPS nodes/shared base LIBS -Wl,--wrap=env_now_ns)
