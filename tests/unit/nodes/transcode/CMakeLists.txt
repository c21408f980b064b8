set(fake_storage
  -Wl,--wrap=store_replicate_live,--wrap=store_replication_cancel,--wrap=views_submit_message
  -Wl,--wrap=env_dir_make)
# The virtual env is that of tests/unit/ingest: the other end of the link.
weir_test(transcode_stream SOURCES test_stream.c
  LIBS virtual_env ${fake_process} ${fake_storage}
    -Wl,--wrap=views_support,--wrap=views_hold_key,--wrap=lifecycle_live
    -Wl,--wrap=journal_writer_new,--wrap=journal_writer_release
    -Wl,--wrap=journal_writer_add,--wrap=journal_writer_recorder
  DEPS nodes/transcode nodes/shared views store media net clients/log proto log config base)
weir_test(recorder SOURCES test_recorder.c
  LIBS virtual_env ${fake_storage}
  DEPS nodes/shared views store media net clients/log proto log config base)
weir_test(legacy_recorder SOURCES test_legacy_recorder.c
  LIBS virtual_env ${fake_storage}
  DEPS nodes/transcode nodes/shared views store media net clients/log proto log config base)
weir_test(transcode_input SOURCES test_input.c ../../media/media_golden.c
  DEPS nodes/transcode media base)
weir_test(transcode_allocation SOURCES test_allocation.c DEPS nodes/transcode media base)
weir_test(transcode_budget SOURCES test_budget.c LIBS virtual_env DEPS nodes/transcode media base)
weir_test(transcode_division SOURCES test_division.c DEPS nodes/transcode media base)
weir_test(transcode_hardware SOURCES test_hardware.c LIBS -Wl,--wrap=env_dir_list DEPS nodes/transcode base)
weir_test(transcode_relay SOURCES test_relay.c DEPS nodes/transcode media base
  LIBS -Wl,--wrap=env_stream_set_data,--wrap=env_stream_read_start,--wrap=env_stream_send
    -Wl,--wrap=env_stream_queued_bytes,--wrap=env_stream_close)
