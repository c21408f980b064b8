weir_test(detour SOURCES test_detour.c network.c ../ingest/virtual_env.c
  DEPS nodes/detour net config base
  LIBS -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
weir_test(detour_table SOURCES test_table.c DEPS nodes/detour config base)
weir_test(detour_stall SOURCES test_stall.c DEPS nodes/detour config base)
weir_fuzz(detour_tunnel
  SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/detour/tunnel.c network.c ../ingest/virtual_env.c
  DEPS nodes/detour net config base)
