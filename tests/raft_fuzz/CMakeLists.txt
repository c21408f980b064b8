# The production sources of consensus/, compiled with switches for the guards, on a fake partition, transport and env.
set(consensus ${CMAKE_SOURCE_DIR}/consensus)
add_executable(raft_fuzz main.c checks.c members.c producers.c stream.c leaver.c transfers.c fake_env.c fake_partition.c fake_transport.c fake_vote_log.c
  fake_transactions.c ${CMAKE_SOURCE_DIR}/log/transactions/open.c
  ${consensus}/group.c ${consensus}/append_clock.c ${consensus}/cluster_clock.c ${consensus}/ages.c ${consensus}/log_time.c ${consensus}/propose.c ${consensus}/guard.c ${consensus}/flow.c ${consensus}/storage.c
  ${consensus}/storage_open.c
  ${consensus}/catchup.c ${consensus}/failover.c ${consensus}/retain.c ${consensus}/bootstrap.c ${consensus}/gate.c ${consensus}/reads.c ${consensus}/repair.c ${consensus}/members.c ${consensus}/peers.c
  ${consensus}/disks.c ${consensus}/slow_disk.c ${consensus}/sleep.c ${consensus}/contradiction.c ${consensus}/message.c ${consensus}/entry_heap.c
  ${CMAKE_SOURCE_DIR}/log/control.c ${CMAKE_SOURCE_DIR}/log/producers.c)
target_compile_definitions(raft_fuzz PRIVATE WEIR_RAFT_FAULTS)
target_include_directories(raft_fuzz PRIVATE ${CMAKE_BINARY_DIR}/include/log ${CMAKE_BINARY_DIR}/include/consensus)
target_link_libraries(raft_fuzz PRIVATE weir_flags weir_proto weir_base PkgConfig::raft)

# All guards: no violation. A guard taken away: the fuzzer must find what it stands against, or it proves nothing.
add_test(NAME raft_fuzz COMMAND raft_fuzz --runs 250 --seed 1)
add_test(NAME raft_fuzz_five_nodes COMMAND raft_fuzz --runs 40 --seed 1 --nodes 5)
add_test(NAME raft_fuzz_members COMMAND raft_fuzz --runs 120 --seed 1 --members --losses)
add_test(NAME raft_fuzz_members_five_nodes
  COMMAND raft_fuzz --runs 40 --seed 1 --members --losses --nodes 5)
add_test(NAME raft_fuzz_unfit COMMAND raft_fuzz --runs 80 --seed 1 --members --losses --unfit)
add_test(NAME raft_fuzz_idle COMMAND raft_fuzz --runs 40 --seed 1 --members --losses --idle)
add_test(NAME raft_fuzz_without_guard_18
  COMMAND raft_fuzz --runs 400 --seed 1 --losses --without-guard 18 --expect-violation)
foreach(guard 7 9 10)
  add_test(NAME raft_fuzz_without_guard_${guard}
    COMMAND raft_fuzz --runs 2000 --seed 1 --members --losses --without-guard ${guard} --expect-violation)
endforeach()
# Where the first violation comes late, the seeds begin shortly before it.
add_test(NAME raft_fuzz_without_guard_5
  COMMAND raft_fuzz --runs 2000 --seed 90 --members --losses --without-guard 5 --expect-violation)
add_test(NAME raft_fuzz_without_guard_2
  COMMAND raft_fuzz --runs 4000 --seed 1 --without-guard 2 --expect-violation)
add_test(NAME raft_fuzz_without_guard_3
  COMMAND raft_fuzz --runs 8000 --seed 1 --without-guard 3 --expect-violation)
add_test(NAME raft_fuzz_without_guard_12
  COMMAND raft_fuzz --runs 1000 --seed 1 --without-guard 12 --expect-violation)
add_test(NAME raft_fuzz_without_guard_13
  COMMAND raft_fuzz --runs 4000 --seed 1 --without-guard 13 --expect-violation)

# Leadership handed over all the time: a second vote for the target (6), proposals on their way (11), answers to earlier questions (17).
add_test(NAME raft_fuzz_transfers COMMAND raft_fuzz --runs 150 --seed 1 --transfers)
add_test(NAME raft_fuzz_transfers_five_nodes
  COMMAND raft_fuzz --runs 40 --seed 1 --transfers --nodes 5)
foreach(guard 6 11 17)
  add_test(NAME raft_fuzz_without_guard_${guard}
    COMMAND raft_fuzz --runs 8000 --seed 1 --transfers --without-guard ${guard} --expect-violation)
endforeach()

# Who leaves hears of it last (9).
add_test(NAME raft_fuzz_leaver COMMAND raft_fuzz --runs 20 --leaver)
add_test(NAME raft_fuzz_leaver_without_guard_9
  COMMAND raft_fuzz --runs 20 --leaver --without-guard 9 --expect-violation)

# The guards that are about going on: commits under load (4), a reload instead of a dead replica (16); and the commit of a piece (15).
add_test(NAME raft_fuzz_stream COMMAND raft_fuzz --runs 20 --stream)
add_test(NAME raft_fuzz_stream_without_guard_4
  COMMAND raft_fuzz --runs 20 --stream --without-guard 4 --expect-violation)
add_test(NAME raft_fuzz_without_guard_15
  COMMAND raft_fuzz --runs 4000 --seed 190 --without-guard 15 --expect-violation)
add_test(NAME raft_fuzz_without_guard_16
  COMMAND raft_fuzz --runs 4000 --seed 1 --without-guard 16 --expect-violation)

# Producers repeat batches over failovers; without the table of producers they are stored twice.
add_test(NAME raft_fuzz_without_guard_20
  COMMAND raft_fuzz --runs 400 --seed 1 --without-guard 20 --expect-violation)
