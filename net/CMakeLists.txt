weir_layer(net
  SOURCES http_parse.c http_body.c http_file.c http_flow.c http_server.c http_conn.c http_routes.c http_networks.c http2.c http_exchange.c http_budget.c http_entity.c http_select.c http_gzip.c http_memory.c
    http_client.c tls.c tls_context.c tls_send.c tls_certs.c totp.c push_crypto.c public_socket.c ring.c ws.c ws_pipe.c ws_wire.c ws_client.c
  DEPS base
  PKGS jansson libuv libwebsockets libnghttp2 libsodium openssl zlib)
