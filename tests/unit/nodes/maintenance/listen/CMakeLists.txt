weir_test(listen_record
  SOURCES test_record.c ../../../views/lifecycle/lifecycle_feed.c
  DEPS nodes/maintenance/listen views clients/log log proto config base)
