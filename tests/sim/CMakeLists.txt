# The real broker and the real client on simulated machines (docs/internals/testing.md).
set(sim_sources main.c world.c env.c disk.c disk_ops.c net.c cluster.c workload.c nemesis.c check.c
  operator.c compaction.c members.c check_groups.c clone.c trim.c sleep.c homes.c light_front.c)
add_executable(sim ${sim_sources})
target_link_libraries(sim PRIVATE weir_flags weir_nodes_broker weir_nodes_homes weir_clients_log weir_consensus
  weir_log weir_proto weir_config weir_base PkgConfig::raft)

# The same, with faults and guards that can be switched. All sources with such switches are compiled
# again; consensus/ then has the fuzzer's small limits.
add_executable(sim_faults ${sim_sources})
foreach(layer base config log consensus clients_log nodes_broker)
  get_target_property(sources weir_${layer} SOURCES)
  get_target_property(dir weir_${layer} SOURCE_DIR)
  foreach(s ${sources})
    if(NOT s STREQUAL broker_thread.c) # the simulation has one thread
      target_sources(sim_faults PRIVATE ${dir}/${s})
    endif()
  endforeach()
  target_include_directories(sim_faults PRIVATE ${CMAKE_BINARY_DIR}/include/${layer})
endforeach()
target_sources(sim_faults PRIVATE ${PROJECT_SOURCE_DIR}/nodes/homes/table.c ${PROJECT_SOURCE_DIR}/nodes/homes/wire.c)
target_include_directories(sim_faults PRIVATE ${CMAKE_BINARY_DIR}/include/nodes_homes)
target_compile_definitions(sim_faults PRIVATE WEIR_FAULTS WEIR_RAFT_FAULTS)
target_link_libraries(sim_faults PRIVATE weir_flags weir_net weir_proto_kafka weir_proto PkgConfig::raft PkgConfig::libsodium
  PkgConfig::zlib PkgConfig::snappy PkgConfig::liblz4 PkgConfig::libzstd PkgConfig::libuv Threads::Threads)

# A slice of fixed seeds; campaigns are run by ./dev sim.
add_test(NAME sim COMMAND sim --seeds 1..12)
add_test(NAME sim_small_limits COMMAND sim_faults --seeds 1..10)
add_test(NAME sim_clone COMMAND sim --seeds 1..3 --clone)
add_test(NAME sim_trim COMMAND sim --seeds 1..4 --trim)
add_test(NAME sim_idle COMMAND sim --seeds 1..4 --idle)
add_test(NAME sim_homes COMMAND sim --seed 1 --fronts 100)
add_test(NAME sim_same_seed_same_trace COMMAND sim --seeds 41..42 --twice)

# The simulator must find every fault that is switched on. The first violation ends the test, so
# spare seeds cost nothing. Where it comes late, the range begins there.
foreach(fault no_fsync no_dir_sync ack_early no_checksum no_dedup stale_read)
  add_test(NAME sim_finds_${fault}
    COMMAND sim_faults --seeds 1..200 --fault ${fault} --expect-violation)
endforeach()
add_test(NAME sim_finds_trim_early
  COMMAND sim_faults --seeds 1..200 --trim --fault trim_early --expect-violation)
add_test(NAME sim_finds_sleep_unwatched
  COMMAND sim_faults --seeds 1..200 --idle --without 0x3ff6f --fault sleep_unwatched --expect-violation)
add_test(NAME sim_finds_tombstone_early
  COMMAND sim_faults --seeds 8..200 --fault tombstone_early --expect-violation)
# Two candidates must request a vote from the same node in the same term, with a crash of that node in
# between: a minute of crashing nodes and replaced leaders, and no other faults.
add_test(NAME sim_finds_vote_not_persisted
  COMMAND sim_faults --seeds 8..200 --nodes 3 --without 0x1cffc --trouble 60 --fault vote_not_persisted --expect-violation)
# Members must change while nodes keep running: a minute of the faults that move members, coordinators
# and messages.
add_test(NAME sim_finds_commit_any
  COMMAND sim_faults --seeds 4..200 --without 0x1ef0e --trouble 60 --fault commit_any --expect-violation)
add_test(NAME sim_finds_name_retaken
  COMMAND sim_faults --seeds 6..200 --named --fault name_retaken --expect-violation)
# The longest ones begin first, so that none runs alone at the end.
set_tests_properties(sim sim_small_limits PROPERTIES COST 100)
