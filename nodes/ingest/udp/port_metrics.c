#include "nodes/ingest/udp/port_metrics.h"

#include <sys/param.h>

#include "base/metrics.h"

METRIC_STATIC_ARRAY(
    counter, packets_total, "weir_stage_packets_total",
    "Packets of stages that this node has forwarded or dropped.",
    [COUNT_FORWARDED] = "result=\"forwarded\"", [COUNT_NO_PATH] = "result=\"no_path\"",
    [COUNT_OVER_RATE] = "result=\"over_rate\"");
METRIC_STATIC(counter, bytes_total, "weir_stage_forwarded_bytes_total",
              "Bytes of stages that this node has forwarded.");
METRIC_STATIC(counter, dropped_total, "weir_whip_tcp_dropped_packets_total",
              "Packets that a slow TCP connection of the WHIP port could not take.");
METRIC_STATIC(counter, shed_total, "weir_whip_tcp_shed_connections_total",
              "TCP connections of the WHIP port that a limit has refused or closed.");
METRIC_STATIC(gauge, connections, "weir_whip_tcp_connections",
              "Open TCP connections of the WHIP port.");

/* The process is not trusted, and a counter must not fall. */
static int64_t count_of(const struct port_counts *counts, enum port_count which)
{
    return (int64_t)MIN(counts->at[which], UINT32_MAX);
}

void port_metrics_note(const struct port_counts *counts)
{
    for (enum port_count result = COUNT_FORWARDED; result <= COUNT_OVER_RATE; result++) {
        metric_add(packets_total[result], count_of(counts, result));
    }
    metric_add(bytes_total, count_of(counts, COUNT_FORWARDED_BYTES));
    metric_add(dropped_total, count_of(counts, COUNT_TCP_DROPPED));
    metric_add(shed_total, count_of(counts, COUNT_TCP_SHED));
    metric_set(connections, count_of(counts, COUNT_TCP_OPEN));
}
