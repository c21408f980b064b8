add_library(broker_harness STATIC harness.c)
target_include_directories(broker_harness PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(broker_harness PRIVATE weir_flags weir_nodes_broker weir_clients_log
  weir_consensus weir_log weir_proto weir_config weir_base PkgConfig::cmocka PkgConfig::libuv)

weir_test(broker SOURCES test_broker.c LIBS broker_harness
  DEPS nodes/broker consensus clients/log log proto config base PKGS libuv)
weir_test(port_probe SOURCES test_port_probe.c LIBS broker_harness
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
weir_test(append_room SOURCES test_append_room.c
  LIBS -Wl,--wrap=group_propose_with,--wrap=txn_is_verifying,--wrap=env_now_ns
  DEPS nodes/broker consensus log proto config base)
weir_test(shards SOURCES test_shards.c LIBS broker_harness
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
weir_test(admin SOURCES test_admin.c LIBS broker_harness
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
weir_test(user_requests SOURCES test_user_requests.c LIBS broker_harness
  DEPS nodes/broker consensus clients/log log proto config base PKGS libuv libsodium)
weir_test(topics SOURCES test_topics.c LIBS broker_harness
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
weir_test(created SOURCES test_created.c DEPS nodes/bootstrap nodes/broker log proto config base)
weir_test(created_topics SOURCES test_created_topics.c LIBS broker_harness
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
add_library(kafka_client STATIC kafka_client.c kafka_records.c)
target_link_libraries(kafka_client PUBLIC broker_harness PRIVATE log_harness weir_flags
  weir_nodes_broker weir_clients_log weir_log weir_proto_kafka weir_proto weir_config weir_base
  PkgConfig::cmocka PkgConfig::libuv)
foreach(name kafka_produce kafka_fetch committed_reads kafka_limits)
  weir_test(${name} SOURCES test_${name}.c LIBS kafka_client
    DEPS nodes/broker clients/log log proto proto/kafka config base PKGS libuv)
endforeach()
if(TARGET test_kafka_fetch)
  target_link_libraries(test_kafka_fetch PRIVATE weir_consensus PkgConfig::raft
    -Wl,--wrap=group_view_apply,--wrap=group_hears_majority,--wrap=group_read_index
    -Wl,--wrap=replica_route,--wrap=records_find_topic,--wrap=transport_connected)
endif()
if(TARGET test_committed_reads)
  target_link_libraries(test_committed_reads PRIVATE -Wl,--wrap=group_view_check_room)
endif()
if(TARGET test_kafka_limits)
  target_link_libraries(test_kafka_limits PRIVATE weir_consensus -Wl,--wrap=append_start)
endif()
weir_test(turns SOURCES test_turns.c DEPS nodes/broker base PKGS libuv)
weir_test(kafka_order SOURCES test_kafka_order.c DEPS nodes/broker log base)
weir_test(kafka_shares SOURCES test_kafka_shares.c DEPS nodes/broker base)
weir_test(groups SOURCES test_groups.c DEPS nodes/broker log proto config base)
weir_fuzz(groups_record SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/groups_record.c
  DEPS nodes/broker log proto config base)
weir_test(lag SOURCES test_lag.c LIBS -Wl,--wrap=broker_replica_of_group
  -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc
  DEPS nodes/broker consensus log proto config base)
weir_fuzz(partition_bounds SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/broker/partition_bounds.c
  DEPS nodes/broker consensus log proto config base)
target_link_libraries(fuzz_partition_bounds PRIVATE -Wl,--wrap=broker_replica_of_group)
weir_test(classic SOURCES test_classic.c DEPS nodes/broker log proto config base)
weir_fuzz(classic_group SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/classic_group.c
  DEPS nodes/broker log proto config base)
weir_test(managed SOURCES test_managed.c LIBS -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc
  DEPS nodes/broker log proto proto/kafka config base)
weir_fuzz(managed_group SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/managed_group.c
  DEPS nodes/broker log proto config base)
weir_test(pattern SOURCES test_pattern.c DEPS nodes/broker base)
weir_fuzz(regex SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/text/regex.c DEPS nodes/broker base)
weir_test(messages SOURCES test_messages.c DEPS proto base)
weir_fuzz(broker_message SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/broker_message.c DEPS proto base)
weir_test(cluster SOURCES test_cluster.c DEPS nodes/broker log proto config base)
weir_test(controller SOURCES test_controller.c LIBS log_harness DEPS nodes/broker consensus proto log config base)
weir_test(space SOURCES test_space.c LIBS log_harness DEPS nodes/broker consensus proto log config base)
weir_test(compacted_folds SOURCES test_compacted_folds.c LIBS log_harness
  DEPS nodes/broker log proto config base)
weir_test(activity SOURCES test_activity.c DEPS nodes/broker consensus proto log config base)
weir_test(range_verdict SOURCES test_range_verdict.c DEPS nodes/broker log base)
weir_test(compare SOURCES test_compare.c LIBS broker_harness
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
weir_fuzz(compare_message SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/broker/compare_message.c
  DEPS nodes/broker consensus log proto config base)
target_link_libraries(fuzz_compare_message PRIVATE
  -Wl,--wrap=broker_replica_of_group,--wrap=report_send)
weir_test(in_sync SOURCES test_in_sync.c DEPS nodes/broker consensus proto log config base)
weir_test(reconcile SOURCES test_reconcile.c DEPS nodes/broker consensus proto log config base)
weir_fuzz(cluster_file SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/cluster_file.c DEPS nodes/broker log proto config base)
weir_test(homes_assign SOURCES test_homes_assign.c DEPS nodes/broker nodes/homes proto config base)
weir_test(homes_table SOURCES test_homes_table.c DEPS nodes/broker nodes/homes proto log config base)
weir_fuzz(homes_file SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/homes_file.c
  ${CMAKE_SOURCE_DIR}/nodes/ingest/tracking/channel_copy.c
  DEPS nodes/shared nodes/homes views store net clients/log log proto config base)
if(TARGET fuzz_homes_file) # one file of that layer is enough
  target_include_directories(fuzz_homes_file PRIVATE ${CMAKE_BINARY_DIR}/include/nodes_ingest)
endif()
weir_test(homes_controller SOURCES test_homes_controller.c
  LIBS log_harness -Wl,--wrap=controller_write_homes
  DEPS nodes/broker nodes/homes consensus proto log config base)
weir_test(access SOURCES test_access.c
  LIBS log_harness -Wl,--wrap=meta_plan_put,--wrap=meta_plan_has_time
  DEPS nodes/broker consensus proto log config base PKGS libsodium)
weir_fuzz(access SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/access.c
  DEPS nodes/broker proto log config base)

set(sim ${PROJECT_SOURCE_DIR}/tests/sim)
weir_test(replica_folders SOURCES test_folders.c transactions/stage.c
  ${sim}/world.c ${sim}/env.c ${sim}/disk.c ${sim}/disk_ops.c ${sim}/net.c
  LIBS -Wl,--wrap=controller_balance
  DEPS nodes/broker nodes/homes consensus log proto config base)
target_include_directories(test_replica_folders PRIVATE ${sim})
weir_test(cluster_saving SOURCES test_cluster_saving.c transactions/stage.c
  ${sim}/world.c ${sim}/env.c ${sim}/disk.c ${sim}/disk_ops.c ${sim}/net.c
  LIBS -Wl,--wrap=controller_balance,--wrap=disks_would_block,--wrap=env_call_start
  DEPS nodes/broker nodes/homes consensus log proto config base)
target_include_directories(test_cluster_saving PRIVATE ${sim})
weir_test(levels SOURCES test_levels.c transactions/stage.c
  ${sim}/world.c ${sim}/env.c ${sim}/disk.c ${sim}/disk_ops.c ${sim}/net.c
  LIBS -Wl,--wrap=controller_balance,--wrap=controller_take
  -Wl,--wrap=levels_of_founders,--wrap=levels_tick
  DEPS nodes/broker nodes/homes consensus log proto config base)
target_include_directories(test_levels PRIVATE ${sim})
weir_test(disk_speed SOURCES test_disk_speed.c transactions/stage.c
  ${sim}/world.c ${sim}/env.c ${sim}/disk.c ${sim}/disk_ops.c ${sim}/net.c
  DEPS nodes/broker nodes/homes consensus log proto config base)
target_include_directories(test_disk_speed PRIVATE ${sim})
