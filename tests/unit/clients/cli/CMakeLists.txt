weir_test(cli SOURCES test_cli.c DEPS nodes/commands clients/cli config base PKGS jansson)
weir_test(commands SOURCES test_commands.c LIBS broker_harness
  DEPS nodes/commands clients/cli nodes/broker clients/log log proto config base PKGS libuv)
weir_test(cli_plan SOURCES test_plan.c
  DEPS nodes/commands clients/cli nodes/homes clients/log log config base PKGS jansson LIBS m)
weir_test(cli_replicas SOURCES test_replicas.c
  DEPS clients/cli clients/blocking clients/log log proto config base
  LIBS -Wl,--wrap=ask_all,--wrap=blocking_sleep)
weir_fuzz(kafka_properties SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/text/kafka_properties.c
  DEPS clients/cli proto base)
