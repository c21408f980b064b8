# A command group is one file here and one row in nodes/commands/table.c.
weir_layer(clients/cli
  DEPS base config config/move proto proto/kafka net log clients/log clients/blocking views media
  PKGS libuv jansson libsodium libcurl
  LIBS m)
