add_executable(fold_chat fold_chat.c)
target_link_libraries(fold_chat PRIVATE weir_flags weir_views weir_clients_log weir_proto weir_log
  weir_config weir_base)
