# `weir doctor` is part of the program, because it checks the options of all roles.
weir_folder_sources(sources)
target_sources(weir PRIVATE ${sources})
weir_embed_text(weir speech_sample speech_sample.wav)
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR} ${main_root}/nodes/doctor SYMBOLIC)
target_link_libraries(weir PRIVATE weir_clients_backup weir_clients_blocking)
