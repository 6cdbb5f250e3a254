# libbanyan, the client library, for other projects: by itself, or with FetchContent and
# SOURCE_SUBDIR src/library. It needs g++ 12, fmt's headers and OpenSSL; what uses it needs C++17.
cmake_minimum_required(VERSION 3.18)
project(banyan_client VERSION 1.0.0 LANGUAGES CXX)
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

if(NOT CMAKE_BUILD_TYPE AND CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
  set(CMAKE_BUILD_TYPE Release)
endif()
include(${CMAKE_CURRENT_SOURCE_DIR}/../base/platform.cmake)
find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
find_path(BANYAN_FMT_INCLUDE fmt/core.h REQUIRED)

get_filename_component(source ${CMAKE_CURRENT_SOURCE_DIR} DIRECTORY)
set(files)
foreach(folder base resp topology client/transport client/facts client library)
  file(GLOB found CONFIGURE_DEPENDS ${source}/${folder}/*.cc)
  list(APPEND files ${found})
endforeach()
foreach(file
    net/kernel_listener net/kernel_stream net/mailbox net/poller net/resolver net/socket net/timers net/tls_context
    net/tls_handshakes net/tls_names net/tls_stream os/allowance os/counted_thread os/descriptor os/mapped_pages
    os/process os/signals)
  list(APPEND files ${source}/${file}.cc)
endforeach()
list(FILTER files EXCLUDE REGEX "_test\\.cc$")

foreach(file ${files})  # the files of a folder are compiled as one
  get_filename_component(folder ${file} DIRECTORY)
  get_filename_component(folder ${folder} NAME)
  set_source_files_properties(${file} PROPERTIES UNITY_GROUP ${folder})
endforeach()
add_library(banyan_client ${files})  # BUILD_SHARED_LIBS decides of which kind
add_library(banyan::client ALIAS banyan_client)
set_target_properties(banyan_client PROPERTIES
  OUTPUT_NAME banyan EXPORT_NAME client VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}
  CXX_STANDARD 23 CXX_STANDARD_REQUIRED ON CXX_EXTENSIONS OFF POSITION_INDEPENDENT_CODE ON
  CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON
  UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
target_compile_features(banyan_client INTERFACE cxx_std_17)
target_compile_definitions(banyan_client PRIVATE FMT_HEADER_ONLY)
target_compile_options(banyan_client PRIVATE -ffunction-sections -fdata-sections ${portable_options})
target_link_options(banyan_client PRIVATE -Wl,--gc-sections)
target_include_directories(banyan_client
  PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>
  PRIVATE ${source} ${BANYAN_FMT_INCLUDE})
target_link_libraries(banyan_client PRIVATE OpenSSL::SSL OpenSSL::Crypto Threads::Threads)

install(TARGETS banyan_client EXPORT banyan DESTINATION ${CMAKE_INSTALL_LIBDIR})
install(DIRECTORY banyan DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/banyan)
install(EXPORT banyan NAMESPACE banyan:: FILE banyan-targets.cmake DESTINATION ${package})
file(CONFIGURE OUTPUT banyan-config.cmake @ONLY CONTENT
"include(CMakeFindDependencyMacro)
find_dependency(Threads)
find_dependency(OpenSSL)
include(\"\${CMAKE_CURRENT_LIST_DIR}/banyan-targets.cmake\")
")
write_basic_package_version_file(banyan-config-version.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/banyan-config.cmake ${CMAKE_CURRENT_BINARY_DIR}/banyan-config-version.cmake
  DESTINATION ${package})
file(RELATIVE_PATH up /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)  # so that the installation can be moved
file(CONFIGURE OUTPUT banyan.pc @ONLY CONTENT
"prefix=\${pcfiledir}/@up@
libdir=\${prefix}@CMAKE_INSTALL_LIBDIR@
includedir=\${prefix}@CMAKE_INSTALL_INCLUDEDIR@

Name: banyan
Description: Client for Banyan, Redis and Valkey
Version: @PROJECT_VERSION@
Cflags: -I\${includedir}
Requires: openssl
Libs: -L\${libdir} -lbanyan -pthread
")
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/banyan.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
