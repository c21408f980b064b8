# One layer: the three parts share a loop and struct broker.
#   .         the server: connections, requests, records
#   cluster/  members, placement, leaders, disk space
#   groups/   consumer groups and named producers
weir_layer(nodes/broker
  DEPS base config net proto log consensus
  PKGS libuv)
