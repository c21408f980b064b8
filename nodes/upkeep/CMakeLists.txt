# Background work of every node.
foreach(service copies recordings events uploads)
  add_subdirectory(${service})
  target_link_libraries(weir PRIVATE weir_nodes_upkeep_${service})
endforeach()
weir_layer(nodes/upkeep
  DEPS base config proto net log clients/log store media views nodes/homes nodes/common
    nodes/upkeep/copies
  PKGS jansson libprotobuf-c)
target_link_libraries(weir PRIVATE weir_nodes_upkeep)
