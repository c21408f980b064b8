weir_layer(net
  DEPS base
  PKGS jansson libuv libwebsockets libnghttp2 libsodium openssl zlib)
