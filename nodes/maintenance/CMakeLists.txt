# Background work of every node.
foreach(service copies listen recordings events uploads ladder transcription)
  add_subdirectory(${service})
  target_link_libraries(weir PRIVATE weir_nodes_maintenance_${service})
endforeach()
weir_layer(nodes/maintenance
  DEPS base config proto net log clients/log store media views nodes/homes nodes/shared
    nodes/maintenance/copies
  PKGS jansson libprotobuf-c)
target_link_libraries(weir PRIVATE weir_nodes_maintenance)
