# Helpers of many tests are compiled once. A test lists them in its SOURCES like any other file.
set(SHARED_HELPERS
  sim/disk.c sim/disk_ops.c sim/env.c sim/net.c sim/world.c
  unit/clients/backup/model.c unit/consensus/cluster.c unit/media/media_golden.c
  unit/nodes/chat/gateway.c unit/nodes/chat/records.c unit/nodes/edge/edge_node.c
  unit/nodes/ingest/current_view.c unit/nodes/two_nodes.c
  unit/views/fake_log.c unit/views/feed.c unit/views/lifecycle/lifecycle_feed.c)

pkg_check_modules(cmocka REQUIRED IMPORTED_TARGET GLOBAL cmocka)
foreach(helper ${SHARED_HELPERS})
  string(MAKE_C_IDENTIFIER helper_${helper} target)
  add_library(${target} OBJECT ${helper})
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${target} PRIVATE weir_flags weir_proto PkgConfig::cmocka PkgConfig::raft)
  if(WEIR_ASAN)
    target_compile_options(${target} PRIVATE -O0)
  endif()
endforeach()
target_include_directories(helper_unit_clients_backup_model_c PRIVATE unit/log)

# Replaces the shared helpers among the sources with their objects.
function(weir_share_helpers ret_sources)
  set(sources "")
  foreach(source ${ARGN})
    get_filename_component(path ${source} ABSOLUTE)
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR}/tests ${path})
    if(path IN_LIST SHARED_HELPERS)
      string(MAKE_C_IDENTIFIER helper_${path} target)
      set(source $<TARGET_OBJECTS:${target}>)
    endif()
    list(APPEND sources ${source})
  endforeach()
  set(${ret_sources} ${sources} PARENT_SCOPE)
endfunction()

# For unit/nodes/fake_process.h.
set(fake_process spawn write queued_bytes activity is_runnable set_reading pid free)
list(TRANSFORM fake_process PREPEND -Wl,--wrap=process_)
