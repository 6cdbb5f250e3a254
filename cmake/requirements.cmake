# The libraries of others. docs/start/platforms.md lists them for users, and tools/packages.txt names
# Debian's packages.
if(NOT CMAKE_SYSTEM_NAME STREQUAL "Linux" OR NOT CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|aarch64|arm64)$" OR
    NOT CMAKE_SIZEOF_VOID_P EQUAL 8)
  message(FATAL_ERROR "Banyan needs 64-bit Linux on x86-64 or ARM, and this is ${CMAKE_SYSTEM_NAME} on "
    "${CMAKE_SYSTEM_PROCESSOR}. docs/start/platforms.md shows how to run it in a container.")
endif()
set(needed_GNU 16)
set(needed_Clang 22)
if(CMAKE_CROSSCOMPILING)
  set(needed_GNU 15)  # the newest cross compiler of conda-forge
endif()
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${needed_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "The programs of Banyan need GCC ${needed_GNU}, Clang ${needed_Clang} or a later version, and "
    "${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}. Name another compiler with -DCMAKE_CXX_COMPILER=PROGRAM.")
endif()
include(src/base/platform.cmake)
find_package(Threads REQUIRED)
find_package(fmt 9 REQUIRED)
find_package(OpenSSL 3 REQUIRED)
find_package(CURL 7.87 REQUIRED)
find_package(nlohmann_json 3.11 REQUIRED)
find_path(RDKAFKA_INCLUDE librdkafka/rdkafka.h REQUIRED)
include(cmake/lua.cmake)

# banyan_find(name package headers...): the target `name`, for a library that not every system describes to CMake. One of the
# headers must exist, unless none is named.
function(banyan_find name package)
  add_library(${name} INTERFACE IMPORTED)
  find_library(BANYAN_${name}_LIBRARY ${name})
  if(ARGN)
    find_path(BANYAN_${name}_INCLUDE NAMES ${ARGN})
  endif()
  if(NOT BANYAN_${name}_LIBRARY OR (ARGN AND NOT BANYAN_${name}_INCLUDE))
    message(SEND_ERROR "The library ${name} or its header was not found. Install it (Debian calls it ${package}), or add its "
      "prefix to CMAKE_PREFIX_PATH.")
    return()
  endif()
  target_link_libraries(${name} INTERFACE ${BANYAN_${name}_LIBRARY})
  target_include_directories(${name} INTERFACE ${BANYAN_${name}_INCLUDE})
endfunction()

banyan_find(xxhash libxxhash-dev xxhash.h)
banyan_find(lz4 liblz4-dev lz4frame.h)
banyan_find(zstd libzstd-dev zstd.h)
banyan_find(simdjson libsimdjson-dev simdjson.h)
banyan_find(re2 libre2-dev re2/re2.h)
banyan_find(stemmer libstemmer-dev libstemmer.h)
banyan_find(utf8proc libutf8proc-dev utf8proc.h)
banyan_find(hwy libhwy-dev hwy/highway.h)
banyan_find(pugixml libpugixml-dev pugixml.hpp)
banyan_find(yaml-cpp libyaml-cpp-dev yaml-cpp/parser.h)
banyan_find(lzf liblzf-dev liblzf/lzf.h lzf.h)
if(NOT EXISTS ${BANYAN_lzf_INCLUDE}/liblzf/lzf.h)  # some systems have no such folder
  file(CONFIGURE OUTPUT include/liblzf/lzf.h CONTENT "extern \"C\" {\n#include \"${BANYAN_lzf_INCLUDE}/lzf.h\"\n}\n")
  target_include_directories(lzf INTERFACE ${CMAKE_BINARY_DIR}/include)
endif()
if(BANYAN_JEMALLOC)
  banyan_find(jemalloc libjemalloc-dev)
  link_libraries(jemalloc)
endif()

if(BANYAN_TESTS)
  find_package(GTest)
  if(NOT TARGET GTest::gmock)
    message(STATUS "The unit tests are not built, because GoogleTest with GoogleMock was not found.")
    set(BANYAN_TESTS OFF)
  endif()
endif()
