# The fuzzer of whole nodes (README.md). It links the objects of `weir`.
set(corpus ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/node)
set(sim ${PROJECT_SOURCE_DIR}/tests/sim)
set(main ${PROJECT_SOURCE_DIR}/nodes/main.c)
weir_folder_sources(sources)
weir_fuzz(node SOURCES ${sources} ${main} ${sim}/env.c ${sim}/net.c ${sim}/world.c
  "$<FILTER:$<TARGET_OBJECTS:weir>,EXCLUDE,/(main|reports).c.o$>"
  DEPS consensus proto/kafka nodes/upstream)
set_source_files_properties(${main}
  PROPERTIES COMPILE_OPTIONS "-Dmain=weir_main;-Wno-missing-prototypes")

get_target_property(libraries weir LINK_LIBRARIES)
target_link_libraries(fuzz_node PRIVATE ${libraries} PkgConfig::raft PkgConfig::libcurl)
target_include_directories(fuzz_node PRIVATE . ${sim} $<TARGET_PROPERTY:weir,INCLUDE_DIRECTORIES>)
target_compile_definitions(fuzz_node PRIVATE WEIR_PROGRAM="$<TARGET_FILE:weir>"
  WEIR_FUZZ_DATA="${CMAKE_CURRENT_SOURCE_DIR}/data" WEIR_FUZZ_CORPUS="${corpus}")

weir_wrap_functions(fuzz_node ${sources})

if(WEIR_FUZZ)
  # The clients' own branches are no reason to keep an input.
  target_compile_options(fuzz_node PRIVATE -fno-sanitize=fuzzer-no-link)
  return()
endif()
foreach(site proxy plain)
  add_test(NAME replay_node_${site} COMMAND fuzz_node ${corpus})
  set_tests_properties(replay_node_${site} PROPERTIES ENVIRONMENT WEIR_FUZZ_SITE=${site})
endforeach()
