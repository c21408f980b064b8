weir_layer(nodes/ingest
  SOURCES role.c session.c rtmp_publisher.c stream_key.c pace.c feed.c position.c backlog.c silence.c reach.c
    health.c health_report.c advice.c machine.c disk_trend.c
    session_events.c rank.c recent.c standby.c placeholder.c outputs.c srt_publisher.c
  DEPS base config net proto log clients/log store media restream srt views nodes
  PKGS libprotobuf-c jansson)
