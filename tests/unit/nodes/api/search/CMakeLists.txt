weir_test(search_index SOURCES test_search_index.c
  DEPS nodes/api nodes/common views net store media clients/log proto log config base
  PKGS jansson sqlite3)
weir_test(search SOURCES test_search.c ../../../views/lifecycle/lifecycle_feed.c
  DEPS nodes/api nodes/common views net store media clients/log proto log config base
  PKGS jansson libuv sqlite3
  LIBS -Wl,--wrap=pthread_create)
