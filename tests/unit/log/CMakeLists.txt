add_library(log_harness STATIC compress.c damage.c fault_disk.c fault_env.c harness.c)
target_include_directories(log_harness PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(log_harness PRIVATE weir_flags weir_log weir_base PkgConfig::cmocka
  PkgConfig::zlib PkgConfig::snappy PkgConfig::liblz4 PkgConfig::libzstd)

weir_test(batch SOURCES test_batch.c DEPS log base)
weir_test(control SOURCES test_control.c LIBS log_harness DEPS log base)
weir_test(producers SOURCES test_producers.c DEPS log base)
weir_test(log_state SOURCES test_state.c LIBS log_harness DEPS log base)
weir_test(log_begin SOURCES test_begin.c LIBS log_harness DEPS log base)
weir_test(compact SOURCES test_compact.c LIBS log_harness DEPS log base)
weir_test(pack SOURCES test_pack.c
  LIBS log_harness -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc DEPS log base)
weir_fuzz(pack SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/pack.c DEPS log base)
weir_test(retention SOURCES test_retention.c LIBS log_harness DEPS log base)
weir_test(log_dump SOURCES test_dump.c LIBS log_harness DEPS log base)
weir_test(partition SOURCES test_partition.c LIBS log_harness DEPS log base)
weir_test(partition_rest SOURCES test_partition_rest.c LIBS log_harness DEPS log base)
weir_test(partition_faults SOURCES test_partition_faults.c LIBS log_harness DEPS log base)
weir_test(partition_damage SOURCES test_partition_damage.c LIBS log_harness DEPS log base)
weir_test(partition_repair SOURCES test_partition_repair.c
  LIBS log_harness -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc DEPS log base)
weir_test(log_begin_adopt SOURCES test_begin_adopt.c
  LIBS log_harness -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc DEPS log base)
weir_test(partition_nomem SOURCES test_partition_nomem.c
  LIBS log_harness -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc DEPS log base)
weir_test(partition_uv SOURCES test_partition_uv.c DEPS log base PKGS libuv)
weir_test(partition_power SOURCES test_partition_power.c
  LIBS -Wl,--wrap=fdatasync,--wrap=pwritev,--wrap=open DEPS log base PKGS libuv)
weir_test(log_golden SOURCES test_golden.c LIBS log_harness DEPS log base)
weir_fuzz(batch SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/batch.c DEPS log base)
weir_fuzz(log_begin SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/log_begin.c DEPS log base)
weir_fuzz(control SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/control.c DEPS log base)
weir_fuzz(log_state SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/log_state.c DEPS log base)
weir_fuzz(log_recovery SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/log_recovery.c
  fault_env.c fault_disk.c DEPS log base)
weir_test(partition_random SOURCES test_partition_random.c LIBS log_harness DEPS log base)
weir_test(log_writer SOURCES test_writer.c
  LIBS log_harness -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc DEPS log base)
weir_test(hasher SOURCES test_hasher.c LIBS log_harness DEPS log base)
weir_test(records SOURCES test_records.c LIBS log_harness DEPS log base)
weir_test(client_times SOURCES test_client_times.c LIBS log_harness DEPS log base)
weir_fuzz(entry SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/entry.c DEPS log base)
weir_test(log_transactions SOURCES test_transactions.c transaction_model.c
  LIBS log_harness -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc DEPS log base)
weir_test(log_transactions_random SOURCES test_transactions_random.c transaction_model.c
  LIBS log_harness DEPS log base)
weir_fuzz(log_transactions SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/log/transactions.c DEPS log base)
