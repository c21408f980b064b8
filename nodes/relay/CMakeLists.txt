# `weir relay` is part of the program, because it starts parts of several roles.
weir_folder_sources(sources)
target_sources(weir PRIVATE ${sources})
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR} ${main_root}/nodes/relay SYMBOLIC)
target_link_libraries(weir PRIVATE weir_nodes_upstream)
