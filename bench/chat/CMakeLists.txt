if(NOT TARGET PkgConfig::libprotobuf-c)
  pkg_check_modules(libprotobuf-c REQUIRED IMPORTED_TARGET GLOBAL libprotobuf-c)
endif()
add_executable(chat_gateway gateway.c)
target_link_libraries(chat_gateway PRIVATE weir_flags weir_nodes_shared weir_nodes_chat weir_views
  weir_clients_log weir_store weir_media weir_net weir_proto weir_log weir_config weir_base PkgConfig::libuv
  PkgConfig::libprotobuf-c)
add_executable(chat_load load.c)
target_link_libraries(chat_load PRIVATE weir_flags weir_base)
