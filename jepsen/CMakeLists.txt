weir_layer(jepsen/history SOURCES history/history.c history/edn.c history/memory.c history/ops.c)

# The checker does not link any server code.
weir_layer(jepsen/check SOURCES check/report.c check/table.c check/windows.c check/kafka.c check/transactions.c check/linear.c check/bank.c
  check/losses.c check/frames.c check/kafka_ops.c check/sightings.c
  check/ledger.c check/set.c check/chat.c check/lifecycle.c check/archive.c check/endings.c check/probes.c check/removals.c check/stalls.c check/stats.c check/plot.c DEPS jepsen/history LIBS m)
add_executable(weir-check check/main.c)
target_link_libraries(weir-check PRIVATE weir_flags weir_jepsen_check weir_jepsen_history)

# The control program, with hosts, faults and workloads; and the program that delays packets.
weir_layer(jepsen/hosts SOURCES hosts/backup.c hosts/failure.c hosts/homes.c hosts/hosts.c hosts/names.c hosts/relays.c DEPS base PKGS jansson)
weir_layer(jepsen/nemesis SOURCES nemesis/nemesis.c nemesis/faults.c nemesis/faults_net.c nemesis/faults_node.c
  nemesis/faults_disk.c nemesis/faults_clock.c nemesis/faults_member.c nemesis/faults_vote.c nemesis/faults_deposed.c
  nemesis/faults_clone.c nemesis/faults_relay.c nemesis/faults_homes.c nemesis/faults_slow.c
  DEPS jepsen/hosts jepsen/history base PKGS jansson)
weir_layer(jepsen/workloads SOURCES workloads/clients.c workloads/near.c workloads/log.c workloads/log_weir.c workloads/registers.c workloads/web.c workloads/ledger.c workloads/chat.c workloads/chat_wire.c workloads/sessions.c
  workloads/hls.c workloads/encoder.c workloads/stage.c workloads/publisher.c workloads/reader.c workloads/archive.c workloads/copies.c workloads/editor.c workloads/lifecycle.c workloads/player.c workloads/prober.c workloads/broadcast.c
  workloads/sampler.c workloads/film.c
  DEPS jepsen/hosts jepsen/history clients/log log store net proto config base PKGS jansson libsodium)
weir_layer(jepsen/control SOURCES control/diagnosis.c control/result.c control/summary.c
  DEPS jepsen/workloads jepsen/nemesis jepsen/hosts jepsen/history base)
add_executable(weir-jepsen control/audit.c control/division.c control/main.c control/matrix.c control/proof.c control/run.c)
add_dependencies(weir-jepsen weir_names weir_slow_sync)
target_link_libraries(weir-jepsen PRIVATE weir_flags weir_jepsen_control weir_jepsen_workloads weir_jepsen_nemesis weir_jepsen_hosts
  weir_jepsen_history weir_clients_log weir_net weir_proto weir_log weir_base PkgConfig::jansson m)
pkg_check_modules(rdkafka IMPORTED_TARGET rdkafka)
if(rdkafka_FOUND)
  target_sources(weir_jepsen_workloads PRIVATE workloads/kafka_clients.c workloads/log_kafka.c
    workloads/log_txn.c workloads/txn_client.c)
  target_link_libraries(weir_jepsen_workloads PRIVATE PkgConfig::rdkafka)
  target_compile_definitions(weir-jepsen PRIVATE JEPSEN_HAS_RDKAFKA)
endif()
pkg_check_modules(netfilter_queue IMPORTED_TARGET libnetfilter_queue)
if(netfilter_queue_FOUND)
  add_executable(weir-jepsen-delay hosts/delay.c)
  target_link_libraries(weir-jepsen-delay PRIVATE weir_flags PkgConfig::netfilter_queue)
endif()
