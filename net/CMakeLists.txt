weir_layer(net
  DEPS base
  PKGS jansson libcurl libuv libwebsockets libnghttp2 libsodium openssl zlib
  LIBS ${CMAKE_DL_LIBS})
# libsrtp2 is loaded at run time (webrtc/protection.h): only its headers are used here.
pkg_check_modules(srtp_headers REQUIRED libsrtp2)
target_include_directories(weir_net SYSTEM PRIVATE ${srtp_headers_INCLUDE_DIRS})
