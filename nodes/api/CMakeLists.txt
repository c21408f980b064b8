weir_layer(nodes/api
  DEPS base config proto log net store media media/input clients/log views nodes/upstream nodes/homes nodes/shared
  PKGS jansson libsodium libcurl libprotobuf-c sqlite3 openssl)
include(mail/texts.cmake)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS openapi/answers.shapes)
file(READ openapi/answers.shapes hex HEX)
string(REGEX REPLACE "(..)" "0x\\1," bytes "${hex}")
file(CONFIGURE OUTPUT answer_shapes.c CONTENT "const char answer_shapes[] = {${bytes}0};\n")
target_sources(weir_nodes_api PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/answer_shapes.c)
