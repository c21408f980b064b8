# Defines PkgConfig::raft as libraft 0.15.0, linked statically, and WEIR_LIBRAFT_COPYRIGHT as the
# path of its copyright file.
#
# The guards read and write libraft's structures, and are proven for this version only
# (docs/internals/consensus.md). Debian 12 has it. Other systems get Debian 12's package: it is
# downloaded, checked and unpacked into the build folder. It needs nothing but the C library.
include_guard(GLOBAL)

set(libraft_version 0.15.0)
# From the signed package lists of Debian 12.
set(libraft_sha256_amd64 d0883ccee61281e1f406dcef1a6a296d6bd80f81abd725d24c704d7950ed4fcc)
set(libraft_sha256_arm64 f9e6468465f90365b1039ea780ac4cd4705db83d708b58006afba1c9d4b4d305)
set(libraft_folder ${PROJECT_BINARY_DIR}/libraft)

set(WEIR_LIBRAFT_DEB "" CACHE FILEPATH
  "A copy of Debian's libraft-dev_${libraft_version}-1, for builds without a network")
# Debian moves a release to the second archive when its support ends. The third keeps every package.
set(WEIR_DEBIAN_ARCHIVES
  http://deb.debian.org/debian
  http://archive.debian.org/debian
  http://snapshot.debian.org/archive/debian/20250520T000000Z
  CACHE STRING "Debian archives that may have libraft, in the order of use")

# The folder `usr` that `library` belongs to, if it has all files of the right version; else empty.
function(libraft_prefix_of library ret_prefix)
  set(${ret_prefix} "" PARENT_SCOPE)
  file(REAL_PATH "${library}" library)
  if(NOT library MATCHES "^(.*)/lib/([^/]+)/libraft\\.a$")
    return()
  endif()
  set(prefix ${CMAKE_MATCH_1})
  set(description ${prefix}/lib/${CMAKE_MATCH_2}/pkgconfig/raft.pc)
  foreach(needed ${description} ${prefix}/include/raft.h ${prefix}/share/doc/libraft-dev/copyright)
    if(NOT EXISTS ${needed})
      return()
    endif()
  endforeach()
  file(STRINGS ${description} version REGEX "^Version:")
  string(REGEX REPLACE "^Version: *" "" version "${version}")
  if(version STREQUAL libraft_version)
    set(${ret_prefix} ${prefix} PARENT_SCOPE)
  endif()
endfunction()

# Debian's name for the processor that the build is for.
function(libraft_architecture ret_architecture)
  set(processor "${CMAKE_SYSTEM_PROCESSOR}")
  if(CMAKE_SIZEOF_VOID_P EQUAL 8 AND processor MATCHES "^(x86_64|amd64)$")
    set(${ret_architecture} amd64 PARENT_SCOPE)
  elseif(CMAKE_SIZEOF_VOID_P EQUAL 8 AND processor MATCHES "^(aarch64|arm64)$")
    set(${ret_architecture} arm64 PARENT_SCOPE)
  else()
    message(FATAL_ERROR "Weir needs libraft ${libraft_version}, and can download it only for "
      "64-bit x86 and ARM. Install libraft-dev ${libraft_version}-1 of Debian 12.")
  endif()
endfunction()

function(libraft_has_checksum package sha256 ret_matches)
  set(${ret_matches} FALSE PARENT_SCOPE)
  if(EXISTS "${package}" AND NOT IS_DIRECTORY "${package}")
    file(SHA256 "${package}" found)
    if(found STREQUAL sha256)
      set(${ret_matches} TRUE PARENT_SCOPE)
    endif()
  endif()
endfunction()

# Plain HTTP is enough, as it is for apt: the checksum decides.
function(libraft_download name sha256 package)
  set(failures "")
  foreach(archive ${WEIR_DEBIAN_ARCHIVES})
    string(REGEX REPLACE "/+$" "" archive ${archive})
    set(url ${archive}/pool/main/r/raft/${name})
    file(DOWNLOAD ${url} ${package} STATUS status INACTIVITY_TIMEOUT 20 TIMEOUT 120)
    libraft_has_checksum(${package} ${sha256} matches)
    if(matches)
      return()
    endif()
    file(REMOVE ${package})
    list(POP_FRONT status code reason)
    if(code EQUAL 0)
      set(reason "wrong checksum")
    endif()
    string(APPEND failures "  ${url}: ${reason}\n")
  endforeach()
  message(FATAL_ERROR "Weir needs libraft ${libraft_version}; other versions are not used. "
    "It is not installed, and the download failed:\n${failures}"
    "Fetch that file on another machine, and set WEIR_LIBRAFT_DEB to its absolute path, in the "
    "environment or with -D. Behind a proxy, set http_proxy.")
endfunction()

# Puts the package with the pinned checksum at `package`.
function(libraft_obtain package)
  libraft_architecture(architecture)
  set(name libraft-dev_${libraft_version}-1_${architecture}.deb)
  set(sha256 ${libraft_sha256_${architecture}})
  libraft_has_checksum(${package} ${sha256} matches)
  if(matches)
    return()
  endif()
  file(REMOVE_RECURSE ${libraft_folder})
  file(MAKE_DIRECTORY ${libraft_folder})
  if(NOT libraft_copy)
    libraft_download(${name} ${sha256} ${package})
    return()
  endif()
  if(NOT EXISTS "${libraft_copy}")
    message(FATAL_ERROR "WEIR_LIBRAFT_DEB: there is no file ${libraft_copy}")
  endif()
  libraft_has_checksum("${libraft_copy}" ${sha256} matches)
  if(NOT matches)
    message(FATAL_ERROR "WEIR_LIBRAFT_DEB: ${libraft_copy} is not Debian's ${name}. "
      "Weir needs exactly that file. Its SHA-256 is ${sha256}.")
  endif()
  file(COPY_FILE "${libraft_copy}" ${package})
endfunction()

function(libraft_unpack ret_library)
  set(package ${libraft_folder}/package.deb)
  libraft_obtain(${package})
  # The files keep the package's times, so unpacking them again rebuilds nothing.
  file(ARCHIVE_EXTRACT INPUT ${package} DESTINATION ${libraft_folder} PATTERNS data.tar.xz)
  file(ARCHIVE_EXTRACT INPUT ${libraft_folder}/data.tar.xz DESTINATION ${libraft_folder})
  set(triplet_amd64 x86_64-linux-gnu)
  set(triplet_arm64 aarch64-linux-gnu)
  libraft_architecture(architecture)
  set(${ret_library} ${libraft_folder}/usr/lib/${triplet_${architecture}}/libraft.a PARENT_SCOPE)
endfunction()

set(libraft_copy "${WEIR_LIBRAFT_DEB}")
if(NOT libraft_copy)
  set(libraft_copy "$ENV{WEIR_LIBRAFT_DEB}")
endif()
set(libraft_prefix "")
find_library(libraft_library libraft.a NO_CACHE)
if(libraft_library)
  libraft_prefix_of(${libraft_library} libraft_prefix)
endif()
if(NOT libraft_prefix)
  libraft_unpack(libraft_library)
  set(libraft_prefix ${libraft_folder}/usr)
endif()

# The copy is found before any other raft.h, such as one in /usr/local/include.
configure_file(${libraft_prefix}/include/raft.h ${libraft_folder}/include/raft.h COPYONLY)
# With this name, weir_layer() does not ask pkg-config, in earlier commits either (build_commit).
add_library(PkgConfig::raft STATIC IMPORTED GLOBAL)
set_target_properties(PkgConfig::raft PROPERTIES
  IMPORTED_LOCATION ${libraft_library}
  INTERFACE_INCLUDE_DIRECTORIES ${libraft_folder}/include)
set(WEIR_LIBRAFT_COPYRIGHT ${libraft_prefix}/share/doc/libraft-dev/copyright)
