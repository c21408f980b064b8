weir_layer(nodes/api
  DEPS base config proto log net store media clients/log views nodes/upstream nodes/homes nodes/common
  PKGS jansson libsodium libcurl libprotobuf-c sqlite3 openssl)
include(notify/texts.cmake)
