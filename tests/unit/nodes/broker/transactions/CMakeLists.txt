weir_test(txn_state SOURCES test_state.c LIBS -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc
  DEPS nodes/broker log proto config base)
weir_fuzz(txn_record SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/broker/txn_record.c
  ${CMAKE_SOURCE_DIR}/tests/fuzz/broker/txn_call.c
  DEPS nodes/broker nodes/homes consensus log proto config base)
set(wrapped broker_topic txn_submit txn_verify_again txn_end_offsets group_propose_marker
  meta_request_answer)
list(TRANSFORM wrapped PREPEND -Wl,--wrap=)
target_link_libraries(fuzz_txn_record PRIVATE ${wrapped})

# A second compilation of the coordinator, so that only its allocations fail.
file(GLOB coordinator CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/nodes/broker/transactions/*.c
  ${PROJECT_SOURCE_DIR}/nodes/broker/append.c)
set_source_files_properties(${coordinator} PROPERTIES COMPILE_DEFINITIONS
  "malloc=failing_malloc;calloc=failing_calloc;realloc=failing_realloc")
set(sim ${PROJECT_SOURCE_DIR}/tests/sim)
weir_test(txn_coordinator SOURCES test_coordinator.c producer.c stage.c ${coordinator}
  ${sim}/world.c ${sim}/env.c ${sim}/disk.c ${sim}/disk_ops.c ${sim}/net.c
  LIBS -Wl,--wrap=controller_balance
  DEPS nodes/broker nodes/homes consensus log proto config base)
target_include_directories(test_txn_coordinator PRIVATE ${sim})

foreach(subject limits moves)
  weir_test(txn_${subject} SOURCES test_${subject}.c producer.c stage.c
    ${sim}/world.c ${sim}/env.c ${sim}/disk.c ${sim}/disk_ops.c ${sim}/net.c
    LIBS -Wl,--wrap=controller_balance
    DEPS nodes/broker nodes/homes consensus log proto config base)
  target_include_directories(test_txn_${subject} PRIVATE ${sim})
endforeach()

set(native clients/log/group_commit.c clients/log/producer.c nodes/broker/groups/requests.c
  nodes/broker/groups/named_producer.c)
list(TRANSFORM native PREPEND ${PROJECT_SOURCE_DIR}/)
set_source_files_properties(${native} PROPERTIES COMPILE_DEFINITIONS
  "malloc=failing_malloc;calloc=failing_calloc;realloc=failing_realloc")
weir_test(txn_client SOURCES test_client.c stage.c ${native}
  ${sim}/world.c ${sim}/env.c ${sim}/disk.c ${sim}/disk_ops.c ${sim}/net.c
  LIBS -Wl,--wrap=controller_balance
  DEPS nodes/broker nodes/homes clients/log consensus log proto config base)
target_include_directories(test_txn_client PRIVATE ${sim})
