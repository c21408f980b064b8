weir_layer(nodes/recordings
  SOURCES erase.c export.c move.c recordings.c retention.c space.c task.c
  DEPS base config proto log net store media clients/log views nodes
  PKGS libprotobuf-c)
