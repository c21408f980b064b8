# Manual pages and bash completion, which the program writes from its own tables.
if(CMAKE_CROSSCOMPILING AND NOT CMAKE_CROSSCOMPILING_EMULATOR)
  message(WARNING "No manual pages and no completion: set CMAKE_CROSSCOMPILING_EMULATOR")
  return()
endif()
set(manual ${CMAKE_CURRENT_BINARY_DIR}/man)
set(completion ${CMAKE_CURRENT_BINARY_DIR}/weir.bash)
add_custom_command(OUTPUT ${manual}/man1/weir.1 ${completion} DEPENDS weir VERBATIM
  COMMAND ${CMAKE_COMMAND} -E rm -rf ${manual}
  COMMAND weir manual ${manual}
  COMMAND weir completion > ${completion})
add_custom_target(manual ALL DEPENDS ${manual}/man1/weir.1 ${completion})
install(DIRECTORY ${manual}/ DESTINATION ${CMAKE_INSTALL_MANDIR} COMPONENT weir)
install(FILES ${completion} RENAME weir
  DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions COMPONENT weir)
