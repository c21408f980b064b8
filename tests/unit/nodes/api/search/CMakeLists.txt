foreach(name search_index search_file)
  weir_test(${name} SOURCES test_${name}.c indexed.c
    DEPS nodes/api nodes/common views net store media clients/log proto log config base
    PKGS jansson libuv sqlite3)
endforeach()
weir_test(search SOURCES test_search.c ../../../views/lifecycle/lifecycle_feed.c
  DEPS nodes/api nodes/common views net store media clients/log proto log config base
  PKGS jansson libuv sqlite3
  LIBS -Wl,--wrap=pthread_create)
