# Alert rules for Prometheus: name this file under rule_files. docs/operating/monitoring.md has the
# remedies. The first rule expects the scrape job to be called weir.
groups:
  - name: weir
    rules:
      - alert: WeirDown
        expr: up{job="weir"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The node does not answer."}
      - alert: WeirNotReady
        expr: weir_ready == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "The node is not ready; /readyz says why."}
      - alert: WeirNoMajority
        expr: weir_ingest_cut_off == 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "A majority of the nodes is down or can't be reached."}
      - alert: WeirDiskFull
        expr: weir_broker_disk_full == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Too little free space, or too few inodes, for writes."}
      - alert: WeirDiskLow
        expr: weir_disk_free_bytes < 2 * 1024 * 1024 * 1024
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Video stops soon. The limit is twice the default of media.free_mib_min."}
      - alert: WeirDiskFills
        expr: weir_disk_full_hours >= 0 and weir_disk_full_hours < 72
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The disk will be too full for video within three days."}
      - alert: WeirBackupOld
        expr: weir_backup_age_seconds > 3600
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The backup has stopped. Raise the limit if it runs only daily."}
      - alert: WeirReplicaFailed
        expr: weir_broker_replicas_failed > 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "A disk reported an error."}
      - alert: WeirLogDamaged
        expr: weir_log_damaged_ranges > 0
        for: 1h
        labels: {severity: critical}
        annotations: {summary: "No other replica can repair the damage."}
      - alert: WeirCopiesMissing
        expr: weir_copies_missing > 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "Media has fewer replicas than configured."}
      - alert: WeirErasurePending
        expr: weir_erasure_pending == 1
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "Removed video may still be on this disk."}
      - alert: WeirSettingsDiffer
        expr: weir_cluster_settings_differing > 0 or weir_broker_topics_differing > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "The configurations of the nodes disagree."}
      - alert: WeirCertificateExpires
        expr: weir_tls_certificate_end_seconds - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "A certificate expires within two weeks."}
      - alert: WeirPauses
        expr: weir_loop_pause_max_microseconds > 100000
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Video and chat of this node are delayed."}
      - alert: WeirNoVideoStored
        expr: weir_transcode_streams > 0 and rate(weir_transcode_parts_total[2m]) == 0
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "Channels are live, but no video is stored."}
      - alert: WeirLogLinesDropped
        expr: increase(weir_logging_dropped_total[10m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The reader of standard error does not keep up."}
