add_executable(light_fronts fronts.c ${PROJECT_SOURCE_DIR}/tests/sim/light_front.c)
target_include_directories(light_fronts PRIVATE ${PROJECT_SOURCE_DIR}/tests/sim)
target_link_libraries(light_fronts PRIVATE weir_flags weir_nodes_homes weir_clients_log weir_log
  weir_proto weir_config weir_base)
