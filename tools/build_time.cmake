# What shortens a clean build. `./dev bench build` measures it.

# --- Precompiled headers ---
#
# Parsing headers takes a third of the compiler's time. A layer precompiles those that most of its
# files include. It finds them through its own include roots, so the layers stay enforced. Clang
# gets none, so the fuzzers' build and clang-tidy find a missing #include.

function(weir_precompile target)
  set(headers assert.h errno.h inttypes.h stdio.h stdlib.h string.h ${ARGN})
  # Angle brackets keep CMake from making the paths absolute.
  list(TRANSFORM headers REPLACE ".+" "<\\0>")
  if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
    target_precompile_headers(${target} PRIVATE ${headers})
  endif()
endfunction()

set(shared_layers weir_nodes_runtime weir_nodes_site weir_nodes_services)

foreach(layer base config net log consensus store media media_input)
  weir_precompile(weir_${layer} base/bytes.h base/env.h)
endforeach()
foreach(layer clients_backup clients_cli nodes_commands nodes_upstream)
  weir_precompile(weir_${layer} jansson.h base/env.h config/config.h)
endforeach()
foreach(target weir ${shared_layers} weir_nodes_edge weir_nodes_ingest
    weir_nodes_maintenance_recordings)
  weir_precompile(${target} jansson.h nodes/runtime/role.h proto/messages.h
    proto/accounts.pb-c.h proto/lifecycle.pb-c.h)
endforeach()
weir_precompile(weir_clients_log clients/log/client_priv.h)
weir_precompile(weir_views views/schema/entry.h proto/accounts.pb-c.h proto/chat.pb-c.h
  proto/lifecycle.pb-c.h)
weir_precompile(weir_nodes_broker nodes/broker/broker_priv.h)
weir_precompile(weir_nodes_api nodes/api/request.h)
weir_precompile(weir_nodes_chat nodes/chat/chat_priv.h)

# --- Optimisation ---

function(weir_optimise level)
  foreach(target ${ARGN})
    target_compile_options(${target} PRIVATE $<$<CONFIG:RelWithDebInfo>:${level}>)
  endforeach()
endfunction()

# These run once, or spend their time in lower layers.
set(cold_layers weir_config weir_clients_cli weir_nodes_commands weir_nodes_bootstrap)
if(WEIR_ASAN AND NOT WEIR_FUZZ)
  # Unit tests spend less time in these than the optimiser would.
  weir_optimise(-O0 ${cold_layers} weir ${shared_layers} weir_nodes_api weir_nodes_chat
    weir_nodes_edge weir_nodes_ingest weir_nodes_upstream)
else()
  weir_optimise(-O1 ${cold_layers})
endif()
