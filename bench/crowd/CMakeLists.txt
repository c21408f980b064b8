add_executable(crowd clients.c)
target_link_libraries(crowd PRIVATE weir_flags weir_base)
