# One layer: the four parts share a loop and struct broker.
#   .         the server: connections, requests, records
#   cluster/  members, placement, leaders, disk space
#   access/   users, their rights and quotas
#   homes/    front nodes, and the homes of channel partitions
#   groups/   consumer groups and named producers
weir_layer(nodes/broker
  DEPS base config net proto proto/kafka log consensus nodes/detour nodes/homes
  PKGS libuv libsodium libpcre2-8)
