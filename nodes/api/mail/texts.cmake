# Puts the files texts/LANGUAGE/mails.arb into the program, as `mail_catalogs` of mail_words.h.
file(GLOB catalogs CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/texts/*/mails.arb)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${catalogs})
set(rows "")
foreach(catalog ${catalogs})
  cmake_path(GET catalog PARENT_PATH folder)
  cmake_path(GET folder FILENAME language)
  file(READ ${catalog} hex HEX)
  string(REGEX REPLACE "(..)" "0x\\1," bytes "${hex}")
  string(APPEND rows "{\"${language}\", (const unsigned char[]){${bytes}0}},\n")
endforeach()
file(CONFIGURE OUTPUT mail_catalogs.c CONTENT "#include \"nodes/api/mail/mail_words.h\"
const struct mail_catalog mail_catalogs[] = {\n${rows}{0}};\n")
target_sources(weir_nodes_api PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/mail_catalogs.c)
