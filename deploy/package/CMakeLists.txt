# cmake --install, and the Debian packages `weir` and `libweir-dev` (./dev package).
include(GNUInstallDirs)
install(TARGETS weir RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT weir)
include(manual.cmake)
# The page is built by npm, unless it is there: `./dev build` has built it. npm needs the network.
set(page ${PROJECT_SOURCE_DIR}/clients/web)
add_custom_target(page ALL WORKING_DIRECTORY ${page} VERBATIM
  COMMAND sh -c "test -f dist/index.html || { npm ci --no-audit --no-fund --silent && npm run --silent build; }")
install(DIRECTORY ${page}/dist/ DESTINATION ${CMAKE_INSTALL_DATADIR}/weir/web COMPONENT weir)
file(READ ${PROJECT_SOURCE_DIR}/deploy/weir.service unit)
string(REPLACE /usr/local/bin ${CMAKE_INSTALL_FULL_BINDIR} unit "${unit}")
string(REPLACE /usr/local/share/doc ${CMAKE_INSTALL_FULL_DATADIR}/doc unit "${unit}")
file(GENERATE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/weir.service CONTENT "${unit}")
# weir@K runs a further front node with the same configuration.
string(REPLACE "weir.conf\n" "weir.conf --instance %i\n" unit "${unit}")
string(REPLACE "live streams and chat" "front node %i" unit "${unit}")
file(GENERATE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/weir@.service CONTENT "${unit}")
install(FILES ${CMAKE_CURRENT_SOURCE_DIR}/weir-https@.service ${CMAKE_CURRENT_SOURCE_DIR}/weir-https@.timer
  ${CMAKE_CURRENT_SOURCE_DIR}/weir-https.service ${CMAKE_CURRENT_SOURCE_DIR}/weir-https.timer
  ${CMAKE_CURRENT_SOURCE_DIR}/weir-backup.service ${CMAKE_CURRENT_SOURCE_DIR}/weir-relay.service
  DESTINATION lib/systemd/system COMPONENT weir)
install(FILES ${CMAKE_CURRENT_SOURCE_DIR}/modules.conf RENAME weir.conf DESTINATION lib/modules-load.d
  COMPONENT weir)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/weir.service ${CMAKE_CURRENT_BINARY_DIR}/weir@.service
  DESTINATION lib/systemd/system COMPONENT weir)
install(FILES ${PROJECT_SOURCE_DIR}/deploy/weir.conf ${PROJECT_SOURCE_DIR}/deploy/nginx.conf
  ${PROJECT_SOURCE_DIR}/deploy/haproxy.cfg ${PROJECT_SOURCE_DIR}/deploy/haproxy-viewers.cfg
  ${PROJECT_SOURCE_DIR}/deploy/Caddyfile ${PROJECT_SOURCE_DIR}/deploy/alerts.yml
  ${PROJECT_SOURCE_DIR}/deploy/prometheus.yml ${PROJECT_SOURCE_DIR}/deploy/grafana.json
  ${PROJECT_SOURCE_DIR}/deploy/weir-runbook.html
  DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/weir/examples COMPONENT weir)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/deploy/cdn
  DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/weir/examples COMPONENT weir)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs/ DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/weir COMPONENT weir
  FILES_MATCHING PATTERN "*.md" PATTERN "*.svg" PATTERN "*.png")
install(FILES ${PROJECT_SOURCE_DIR}/CHANGELOG.md DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/weir
  COMPONENT weir)

file(READ ${CMAKE_CURRENT_SOURCE_DIR}/notice notice)
file(READ ${PROJECT_SOURCE_DIR}/LICENSE licence)
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/copyright "${notice}${licence}")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS notice ../weir.service)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/copyright DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/weir
  COMPONENT weir)
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE RENAME copyright
  DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/libweir-dev COMPONENT dev)
# The page contains these npm packages. They are absent if the page was built elsewhere.
foreach(module hls.js preact @preact/signals @preact/signals-core unicode-emoji-json uqr
    @zip.js/zip.js papaparse markdown-it entities linkify-it mdurl punycode.js uc.micro)
  foreach(file LICENSE LICENSE.md LICENSE.txt LICENSE-MIT.txt)
    install(FILES ${page}/node_modules/${module}/${file} RENAME copyright OPTIONAL
      DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/weir/web/${module} COMPONENT weir)
  endforeach()
endforeach()

# The version is known only after the build.
set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_CURRENT_BINARY_DIR}/version.cmake)
file(WRITE ${CPACK_PROJECT_CONFIG_FILE} "file(STRINGS [[${PROJECT_BINARY_DIR}/version]] CPACK_PACKAGE_VERSION)\n")
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME weir)
set(CPACK_PACKAGE_CONTACT "Weir <weir@localhost>")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_COMPONENTS_ALL weir dev)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_WEIR_PACKAGE_NAME weir)
set(CPACK_DEBIAN_WEIR_PACKAGE_SECTION video)
# libwebsockets loads its libuv support at run time. `weir srt` loads its two libraries, in the
# versions whose headers it was compiled with.
string(REGEX MATCH "^[0-9]+\\.[0-9]+" srt_abi "${srt_headers_srt_VERSION}")
string(REGEX MATCH "^[0-9]+" avformat_abi "${srt_headers_libavformat_VERSION}")
set(CPACK_DEBIAN_WEIR_PACKAGE_DEPENDS
  "libwebsockets-evlib-uv, libsrt${srt_abi}-gnutls, libsrtp2-1, libavformat${avformat_abi}, passwd, openssl, ca-certificates, tzdata")
# libraft is linked statically. Its licence asks for this notice.
install(FILES ${WEIR_LIBRAFT_COPYRIGHT} DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/weir/libraft COMPONENT weir)
# The package's scripts contain the functions that they share with the archive's installer.
file(READ services.sh services)
foreach(name preinst postinst prerm postrm)
  file(READ ${name} script)
  string(REPLACE ". ./services.sh\n" "${services}" script "${script}")
  file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/${name} "${script}")
  list(APPEND CPACK_DEBIAN_WEIR_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_BINARY_DIR}/${name})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${name} services.sh)
endforeach()
set(CPACK_DEBIAN_WEIR_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_COMPONENT_WEIR_DESCRIPTION "Live streaming platform\n Low-latency video, chat and subscriptions on your own machines.")
set(CPACK_DEBIAN_DEV_PACKAGE_NAME libweir-dev)
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEV_PACKAGE_DEPENDS "libuv1-dev, libprotobuf-c-dev, libsodium-dev, libssl-dev, zlib1g-dev, libsnappy-dev, liblz4-dev, libzstd-dev")
set(CPACK_COMPONENT_DEV_DESCRIPTION "Client library of Weir's log\n Headers, shared and static libraries, and an example.")
include(CPack)
