# A role is a folder and a layer; it never includes another one. What all of them see of a node is nodes/role.h and a few headers beside it, so these headers
# have an include root of its own: layer `nodes`.
set(root ${CMAKE_BINARY_DIR}/include/nodes)
file(MAKE_DIRECTORY ${root}/nodes)
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/role.h ${root}/nodes/role.h SYMBOLIC)
if(NOT TARGET PkgConfig::libsodium)
  pkg_check_modules(libsodium REQUIRED IMPORTED_TARGET GLOBAL libsodium)
endif()
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/store_routes.h ${root}/nodes/store_routes.h SYMBOLIC)
foreach(h movie.h reading.h recording_json.h seal.h stream_settings.h)
  file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/${h} ${root}/nodes/${h} SYMBOLIC)
endforeach()
add_library(weir_nodes STATIC authorised.c login.c movie.c reading.c recording_json.c routes.c seal.c store_routes.c stream_settings.c)
target_include_directories(weir_nodes PUBLIC ${root})
target_link_libraries(weir_nodes PRIVATE weir_flags weir_base weir_config weir_net weir_log weir_clients_log
  weir_store weir_media weir_views weir_proto weir_restream PkgConfig::libsodium PkgConfig::jansson)

add_subdirectory(broker)

# The program. Its own files see all roles' starts, and the broker.
set(main_root ${CMAKE_BINARY_DIR}/include/nodes_main)
file(MAKE_DIRECTORY ${main_root}/nodes)
foreach(h acme.h check.h data_dir.h directory.h https.h node.h ready.h rules.h services.h topics.h)
  file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/${h} ${main_root}/nodes/${h} SYMBOLIC)
endforeach()
add_executable(weir main.c acme.c check.c node.c services.c data_dir.c directory.c https.c ready.c rules.c topics.c)
# `weir --version` names the commit where the sources are a checkout.
execute_process(COMMAND git rev-parse --short=12 HEAD WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
  OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
set_property(SOURCE main.c APPEND PROPERTY COMPILE_DEFINITIONS WEIR_VERSION="${PROJECT_VERSION}"
  $<$<BOOL:${commit}>:WEIR_COMMIT="${commit}">)
set_target_properties(weir PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
target_include_directories(weir PRIVATE ${main_root})
target_link_libraries(weir PRIVATE weir_flags weir_nodes weir_nodes_broker weir_clients_cli weir_srt
  weir_base weir_config weir_proto weir_net weir_log weir_clients_log weir_store weir_media weir_views PkgConfig::libuv PkgConfig::jansson
  Threads::Threads)
foreach(service copies recordings)
  add_subdirectory(${service})
  target_link_libraries(weir PRIVATE weir_nodes_${service})
endforeach()
foreach(role ingest transcode edge chat api)
  add_subdirectory(${role})
  target_link_libraries(weir PRIVATE weir_nodes_${role})
endforeach()
