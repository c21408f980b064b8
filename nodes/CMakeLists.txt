# A role is a folder and a layer; it never includes another one.
add_subdirectory(detour)
add_subdirectory(homes)
add_subdirectory(upstream)
# What roles share: three layers, each of which can include only those before it.
set(shared_layers)
foreach(layer nodes/runtime nodes/site nodes/services)
  weir_layer(${layer} FOLDERS ${layer}
    DEPS base config config/move net log clients/log store media media/input views proto
      nodes/detour nodes/homes nodes/upstream ${shared_layers}
    PKGS libsodium jansson libprotobuf-c libutf8proc libpcre2-8 fribidi sqlite3)
  list(APPEND shared_layers ${layer})
endforeach()
# In DEPS, nodes/shared names all three.
add_library(weir_nodes_shared INTERFACE)
target_link_libraries(weir_nodes_shared INTERFACE weir_nodes_services weir_nodes_site weir_nodes_runtime)
add_subdirectory(broker)
add_subdirectory(bootstrap)
add_subdirectory(commands)

# The program. Its own files see all roles' starts, and the broker.
set(main_root ${CMAKE_BINARY_DIR}/include/nodes_main)
file(MAKE_DIRECTORY ${main_root}/nodes)
add_executable(weir main.c)
# Runs in every build, and rewrites version.c only after a change. Another compiler or other flags
# show in the lowest layer.
add_custom_target(weir_version VERBATIM
  COMMAND bash ${PROJECT_SOURCE_DIR}/tools/version.sh ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR}
    ${PROJECT_VERSION} $<TARGET_FILE:weir_base>
  BYPRODUCTS ${PROJECT_BINARY_DIR}/version.c)
target_sources(weir PRIVATE ${PROJECT_BINARY_DIR}/version.c)
set_target_properties(weir PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
target_include_directories(weir PRIVATE ${main_root})
target_link_libraries(weir PRIVATE weir_flags weir_nodes_detour weir_nodes_homes weir_nodes_shared weir_nodes_broker weir_nodes_bootstrap weir_nodes_commands weir_clients_cli weir_media_input
  weir_base weir_config weir_config_move weir_proto weir_net weir_log weir_clients_log weir_store weir_media weir_views PkgConfig::libuv PkgConfig::jansson
  Threads::Threads)
add_subdirectory(program)
add_subdirectory(doctor)
add_subdirectory(relay)
add_subdirectory(maintenance)
foreach(role ingest transcode edge chat api)
  add_subdirectory(${role})
  target_link_libraries(weir PRIVATE weir_nodes_${role})
endforeach()
