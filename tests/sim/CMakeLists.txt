# The real broker and the real client on simulated machines (docs/internals/testing.md).
set(sim_sources main.c world.c env.c disk.c disk_ops.c net.c cluster.c workload.c nemesis.c check.c
  operator.c compaction.c members.c check_groups.c clone.c trim.c sleep.c homes.c light_front.c
  keyed.c rounds.c transactions.c check_transactions.c campaign.c machines.c disks.c topics.c)
set(sim_libraries weir_flags weir_nodes_broker weir_nodes_homes weir_clients_log weir_consensus
  weir_log weir_proto weir_config weir_base PkgConfig::raft
  -Wl,--wrap=batch_compress,--wrap=compact_reach
  -Wl,--wrap=group_propose_with,--wrap=trim_set_options,--wrap=propose_notify)
add_executable(sim ${sim_sources})
target_link_libraries(sim PRIVATE ${sim_libraries})

# The same, with faults and guards that can be switched; consensus/ then has the fuzzer's small
# limits.
add_executable(sim_faults ${sim_sources})
target_link_libraries(sim_faults PRIVATE ${sim_libraries})
weir_add_faults(sim_faults DEFINITIONS WEIR_FAULTS WEIR_RAFT_FAULTS
  LAYERS weir_base weir_config weir_log weir_consensus weir_clients_log weir_nodes_broker)

# A slice of fixed seeds; campaigns are run by ./dev sim.
add_test(NAME sim COMMAND sim --seeds 1..12)
add_test(NAME sim_small_limits COMMAND sim_faults --seeds 1..10)
add_test(NAME sim_clone COMMAND sim --seeds 1..3 --clone)
add_test(NAME sim_trim COMMAND sim --seeds 1..4 --trim)
add_test(NAME sim_idle COMMAND sim --seeds 1..4 --idle)
add_test(NAME sim_disks COMMAND sim --seeds 1..8 --disks)
add_test(NAME sim_disks_one_node COMMAND sim --seeds 1..20 --disks --nodes 1)
set_tests_properties(sim_disks sim_disks_one_node PROPERTIES
  FAIL_REGULAR_EXPRESSION " 0 (failed reads|older copies|deleted topics)")
add_test(NAME sim_transactions COMMAND sim --seeds 1..6 --transactions)
add_test(NAME sim_transactions_small_limits COMMAND sim_faults --seeds 268..271 --transactions)
add_test(NAME sim_homes COMMAND sim --seed 1 --fronts 100)
add_test(NAME sim_homes_busy COMMAND sim --seed 1 --fronts 12 --busy)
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
add_test(NAME sim_finds_old_folder_unnoticed
  COMMAND sim_faults --seeds 1..200 --disks --fault old_folder_unnoticed --expect-violation)
# Tombstones expire only while all members run: no other faults.
add_test(NAME sim_finds_old_log_kept
  COMMAND sim_faults --seeds 1..200 --disks --nodes 3 --without 0x3ffff --trouble 30 --fault old_log_kept --expect-violation)
add_test(NAME sim_finds_start_not_restored
  COMMAND sim_faults --seeds 1..200 --disks --nodes 1 --fault start_not_restored --expect-violation)
# Two candidates must request a vote from the same node in the same term, with a crash of that node in
# between: a minute of crashing nodes and replaced leaders, and no other faults.
add_test(NAME sim_finds_vote_not_persisted
  COMMAND sim_faults --seeds 8..200 --nodes 3 --without 0x1cffc --trouble 60 --fault vote_not_persisted --expect-violation)
# Members must change while nodes keep running: a minute of the faults that move members, coordinators
# and messages.
add_test(NAME sim_finds_commit_any
  COMMAND sim_faults --seeds 19..200 --without 0x1ef0e --trouble 60 --fault commit_any --expect-violation)
add_test(NAME sim_finds_name_retaken
  COMMAND sim_faults --seeds 6..200 --named --fault name_retaken --expect-violation)
foreach(fault aborted_visible marker_early markers_once not_verified reads_open stable_early)
  add_test(NAME sim_finds_txn_${fault}
    COMMAND sim_faults --seeds 1..200 --transactions --fault txn_${fault} --expect-violation)
endforeach()
# The longest ones begin first, so that none runs alone at the end.
set_tests_properties(sim sim_small_limits PROPERTIES COST 100)

# weir_wrap_functions(PROGRAM SOURCE...): tells the linker of each WRAP (wrap.h) in these files.
function(weir_wrap_functions program)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ARGN})
  foreach(source ${ARGN})
    file(STRINGS ${source} wrapped REGEX "^WRAP\\(")
    list(TRANSFORM wrapped REPLACE "^WRAP\\([^,]+, ([a-z0-9_]+),.*" "-Wl,--wrap=\\1")
    target_link_options(${program} PRIVATE ${wrapped})
  endforeach()
endfunction()

add_subdirectory(journal)
add_subdirectory(streams)
