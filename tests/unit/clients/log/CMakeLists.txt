weir_test(client_binding SOURCES test_binding.c DEPS clients/log log proto config base)
weir_test(client SOURCES test_client.c LIBS broker_harness
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
weir_test(client_follow SOURCES test_follow.c LIBS broker_harness -Wl,--wrap=broker_link_request
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
weir_test(client_linger SOURCES test_linger.c LIBS broker_harness -Wl,--wrap=env_now_ns
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
weir_test(client_overload SOURCES test_overload.c
  LIBS broker_harness -Wl,--wrap=env_now_ns,--wrap=broker_link_request
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
weir_test(client_refusal SOURCES test_refusal.c LIBS broker_harness
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
weir_test(client_once SOURCES test_once.c proxy.c LIBS broker_harness
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
weir_test(client_group SOURCES test_group.c LIBS broker_harness
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
weir_test(client_nomem SOURCES test_nomem.c
  LIBS broker_harness -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc
  DEPS nodes/broker clients/log log proto config base PKGS libuv)
weir_test(released_header SOURCES test_released_header.c DEPS clients/log log proto config base PKGS libuv)
