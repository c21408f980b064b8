weir_layer(store
  SOURCES store.c bucket.c cache.c cluster.c erase.c fetch.c place.c s3.c
  DEPS base config net
  PKGS libcurl libsodium)
