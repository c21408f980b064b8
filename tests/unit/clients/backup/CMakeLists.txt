set(backup_deps clients/backup views store clients/log log net proto config base)
weir_test(backup SOURCES test_backup.c model.c LIBS log_harness DEPS ${backup_deps})
weir_test(backup_passes SOURCES test_passes.c model.c LIBS log_harness DEPS ${backup_deps})
weir_test(backup_media SOURCES test_media.c model.c LIBS log_harness DEPS ${backup_deps})
weir_test(backup_audit SOURCES test_audit.c model.c LIBS log_harness DEPS ${backup_deps})
weir_test(backup_places SOURCES test_places.c DEPS ${backup_deps})
weir_test(backup_pages SOURCES test_pages.c DEPS ${backup_deps} PKGS jansson)
weir_test(backup_faults SOURCES test_faults.c model.c
  LIBS log_harness -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc DEPS ${backup_deps})
weir_test(backup_shares SOURCES test_shares.c model.c
  LIBS log_harness -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc DEPS ${backup_deps})
weir_test(backup_formats SOURCES test_formats.c model.c LIBS log_harness DEPS ${backup_deps})
weir_test(backup_verify SOURCES test_verify.c model.c ../../views/feed.c
  LIBS log_harness DEPS ${backup_deps})
weir_test(backup_variables SOURCES test_variables.c DEPS ${backup_deps})
weir_fuzz(backup SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/backup.c DEPS ${backup_deps})
