weir_layer(net
  DEPS base
  PKGS jansson libcurl libuv libwebsockets libnghttp2 libsodium openssl zlib)
