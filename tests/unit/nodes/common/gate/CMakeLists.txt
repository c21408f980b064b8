set(gate_deps nodes/common views net store media clients/log proto log config base)
weir_test(chat_text SOURCES test_text.c DEPS ${gate_deps})
weir_test(chat_words SOURCES test_words.c DEPS nodes/chat ${gate_deps})
weir_fuzz(chat_text SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/chat_text.c DEPS ${gate_deps})
