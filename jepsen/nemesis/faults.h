/* The faults, grouped by their target. Each pair is the begin and end of an entry of nemesis_faults
 * (faults.c), which describes them. */
#ifndef JEPSEN_NEMESIS_FAULTS_H
#define JEPSEN_NEMESIS_FAULTS_H

#include "jepsen/nemesis/nemesis.h"

#define FAULT(name)                                                                                \
    int name(struct nemesis_world *w, char what[NEMESIS_WHAT_MAX], struct error *err)

/* faults_net.c */
FAULT(net_isolate);
FAULT(net_halves);
FAULT(net_bridge);
FAULT(net_ring);
FAULT(net_one_way);
FAULT(net_loss);
FAULT(net_delay);
FAULT(net_link_cut);
FAULT(net_link_one_way);
FAULT(net_link_port);
FAULT(net_large_packets);
FAULT(net_heal);
/* `to` receives nothing from `from` (indexes) until net_heal. */
int net_cut_one_way(struct nemesis_world *w, unsigned from, unsigned to, struct error *err);
/* In both directions, until net_heal. */
int net_cut_hosts(struct nemesis_world *w, const struct host *a, const struct host *b,
                  struct error *err);
/* `host` opens no connection to another node, except to the log's port, until net_heal. */
int net_block_detours(struct nemesis_world *w, const struct host *host, struct error *err);
/* Cuts the hit nodes off from the others, in both directions, until net_heal. */
int net_cut_hit(struct nemesis_world *w, struct error *err);

/* faults_vote.c */
FAULT(vote_forget);
FAULT(vote_end);

/* faults_deposed.c */
FAULT(node_depose);

/* faults_node.c */
void node_signal_hit(struct nemesis_world *w, int signal);
FAULT(node_kill_one);
FAULT(node_kill_minority);
FAULT(node_kill_all);
FAULT(node_start);
FAULT(node_pause_one);
FAULT(node_pause_minority);
FAULT(node_pause_all);
FAULT(node_resume);
FAULT(node_power_one);
FAULT(node_power_all);
FAULT(node_roll);
FAULT(node_upgrade);
FAULT(node_pause_workers);
FAULT(node_resume_workers);
FAULT(node_kill_workers);
FAULT(node_leave_workers);

/* faults_disk.c */
FAULT(disk_full);
FAULT(disk_full_all);
FAULT(disk_full_but_one);
FAULT(disk_empty);
FAULT(disk_read_only);
FAULT(disk_writable);
FAULT(disk_stall);
FAULT(disk_thaw);
FAULT(disk_fail);
FAULT(disk_replace);
FAULT(disk_flip);
FAULT(disk_shorten);
FAULT(disk_wipe);

/* faults_slow.c */
FAULT(slow_one);
FAULT(slow_all);
FAULT(slow_freeze_all);
FAULT(slow_video);
FAULT(slow_freeze_video);
FAULT(slow_then_kill);
FAULT(slow_then_stop);
FAULT(slow_end);
FAULT(slow_end_and_start);

/* faults_clock.c */
FAULT(clock_jump);
FAULT(clock_drift);
FAULT(clock_strobe);
FAULT(clock_right);

/* faults_clone.c */
FAULT(clone_start);
FAULT(clone_stop);

/* faults_relay.c */
FAULT(relay_kill_one);
FAULT(relay_kill_all);
FAULT(relay_pause);
FAULT(relay_restore);
FAULT(relay_drain);
FAULT(relay_undrain);
FAULT(relay_isolate);
FAULT(relay_cut_from_relays);
FAULT(relay_cut_from_nodes);
FAULT(relay_cut_all);
FAULT(relay_heal_late);

/* faults_homes.c */
FAULT(homes_drain);
FAULT(homes_undrain);
FAULT(homes_add_partitions);
FAULT(homes_leave);
FAULT(homes_stay_away);
FAULT(homes_kill);
FAULT(homes_pause);
FAULT(homes_return);
FAULT(homes_cut_from_log);
FAULT(homes_cut_from_controller);
FAULT(homes_reconnect);

/* faults_member.c */
FAULT(member_come);
FAULT(member_go);
FAULT(member_drain);
FAULT(member_stay);

#endif
