# Each <name>.proto becomes <build>/gen/proto/<name>.pb-c.{c,h}, included as "proto/<name>.pb-c.h".
file(GLOB_RECURSE protos CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/*.proto)
find_program(PROTOC_C protoc-c REQUIRED)
set(generated)
set(gen_dir ${PROJECT_BINARY_DIR}/gen)
file(MAKE_DIRECTORY ${gen_dir})
foreach(proto ${protos})
  string(REGEX REPLACE "\\.proto$" ".pb-c" base ${proto})
  add_custom_command(
    OUTPUT ${gen_dir}/${base}.c ${gen_dir}/${base}.h
    COMMAND ${PROTOC_C} --proto_path=${PROJECT_SOURCE_DIR} --c_out=${gen_dir} ${PROJECT_SOURCE_DIR}/${proto}
    DEPENDS ${PROJECT_SOURCE_DIR}/${proto})
  list(APPEND generated ${gen_dir}/${base}.c ${gen_dir}/${base}.h)
endforeach()

# Generated code is not held to our warnings.
add_library(weir_proto_gen OBJECT ${generated})
target_include_directories(weir_proto_gen PRIVATE ${gen_dir})

weir_layer(proto
  SOURCES allocator.c frame.c checksummed.c messages.c auth.c print.c event_topics.c scram.c access_rule.c port_probe.c $<TARGET_OBJECTS:weir_proto_gen>
  DEPS base
  PKGS libprotobuf-c libsodium)
add_dependencies(weir_proto weir_proto_gen)
target_include_directories(weir_proto SYSTEM PUBLIC ${gen_dir})
