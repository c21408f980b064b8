weir_test(restream SOURCES test_restream.c DEPS nodes/ingest media net base)
weir_test(restream_outputs SOURCES test_outputs.c
  LIBS virtual_env -Wl,--wrap=stream_settings_ready,--wrap=stream_targets_get,--wrap=accounts_restore_holds
    -Wl,--wrap=private_test_is_chosen
    -Wl,--wrap=sender_new,--wrap=sender_free,--wrap=sender_put,--wrap=sender_status
  DEPS nodes/ingest nodes/shared views store media net clients/log log proto config base PKGS jansson)
weir_test(restream_converter SOURCES test_converter.c LIBS virtual_env ${fake_process}
  DEPS nodes/ingest nodes/shared media/input media proto base)
weir_test(restream_audio_choice SOURCES test_audio_choice.c DEPS nodes/ingest media base)
weir_fuzz(restream SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/restream.c DEPS media base)
