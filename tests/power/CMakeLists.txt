# For tests/e2e/log/power.test.mjs and jepsen/hosts/names.h: what writes names down.
add_library(weir_names MODULE names.c)
target_link_libraries(weir_names PRIVATE weir_flags ${CMAKE_DL_LIBS})
set_target_properties(weir_names PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# For tests/e2e/lib/faults and Jepsen's slow disks.
add_library(weir_slow_sync MODULE slow_sync.c)
target_link_libraries(weir_slow_sync PRIVATE weir_flags ${CMAKE_DL_LIBS})
set_target_properties(weir_slow_sync PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
