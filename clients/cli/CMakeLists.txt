# A command group is one file here and one row in table.c.
weir_layer(clients/cli
  DEPS base config proto net log clients/log views clients/backup store nodes/founding nodes/homes
  PKGS libuv jansson libsodium
  LIBS m)
