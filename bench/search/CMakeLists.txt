add_executable(search_index search_index.c)
target_link_libraries(search_index PRIVATE weir_flags weir_nodes_api weir_nodes_shared weir_views
  weir_clients_log weir_store weir_media weir_net weir_proto weir_log weir_config weir_base
  PkgConfig::jansson PkgConfig::libuv PkgConfig::sqlite3)
