# Generates the table of entities.h from the W3C's lists, which Debian has in w3c-sgml-lib.
set(WEIR_ENTITIES_DIR /usr/share/xml/w3c-sgml-lib/schema/dtd/REC-xml-entity-names-20100401
  CACHE PATH "The folder with htmlmathml-f.ent and xhtml1-lat1.ent")
if(NOT EXISTS ${WEIR_ENTITIES_DIR}/htmlmathml-f.ent)
  message(FATAL_ERROR "htmlmathml-f.ent is missing: install w3c-sgml-lib, or set WEIR_ENTITIES_DIR")
endif()

# Each element is NAME "VALUE". Commas replace the semicolons, which would split it.
function(weir_read_entities result file)
  file(READ ${WEIR_ENTITIES_DIR}/${file} text)
  string(REPLACE "&#38;#" "&#" text "${text}")
  string(REPLACE ";" "," text "${text}")
  string(REGEX MATCHALL "[A-Za-z0-9]+ +\" ?&#[^\"]+\"" found "${text}")
  list(SORT found)
  set(${result} ${found} PARENT_SCOPE)
endfunction()

weir_read_entities(entities htmlmathml-f.ent)
weir_read_entities(legacy xhtml1-lat1.ent)
list(TRANSFORM legacy REPLACE " .*" "")
list(APPEND legacy amp gt lt quot AMP COPY GT LT QUOT REG)
list(JOIN legacy "|" legacy)
list(TRANSFORM entities REPLACE "&#x" "0x")
list(TRANSFORM entities REPLACE "&#" "")
list(TRANSFORM entities REPLACE "^([^ ]+) +\"(.*)\"$" "{\"\\1\", {\\2}, false}")
list(TRANSFORM entities REPLACE "false}" "true}" REGEX "\"(${legacy})\"")
list(LENGTH entities count)
list(JOIN entities ",\n" rows)
file(CONFIGURE OUTPUT entities.c CONTENT "#include \"media/text/entities.h\"
const struct html_entity html_entities[] = {\n${rows}};
const size_t html_entity_count = ${count};\n")
target_sources(weir_media PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/entities.c)
