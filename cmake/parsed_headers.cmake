# Headers of others that most of our files include are parsed once for each build, not once for each unit. No header with
# code of ours belongs here, because a change to it would rebuild everything. A file still includes what it uses: the preset
# `lint` does without parsed headers.

# banyan_parse_headers(name headers...)
function(banyan_parse_headers name)
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/${name}.cc CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/${name}.cc)
  target_link_libraries(${name} PRIVATE fmt::fmt Threads::Threads)
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR}/src)
  target_precompile_headers(${name} PRIVATE ${ARGN})
  if(CCACHE AND NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    banyan_tell_ccache(${name} ${ARGN})
  endif()
endfunction()

# What the compiler makes of the same headers differs in its bytes from clone to clone. ccache looks at this sum of what
# they say instead (CCACHE_PCH_EXTSUM), and knows what another clone compiled with them.
function(banyan_tell_ccache name)
  set(lines ${ARGN})
  list(TRANSFORM lines PREPEND "#include ")
  list(JOIN lines "\n" text)
  file(WRITE ${CMAKE_BINARY_DIR}/${name}.h "${text}\n")
  separate_arguments(options NATIVE_COMMAND "${CMAKE_CXX_COMPILER_ARG1} ${CMAKE_CXX_FLAGS}")
  if(CMAKE_SYSROOT)
    list(APPEND options --sysroot=${CMAKE_SYSROOT})
  endif()
  foreach(library fmt::fmt GTest::gtest)
    if(TARGET ${library})
      get_target_property(folders ${library} INTERFACE_INCLUDE_DIRECTORIES)
      list(REMOVE_ITEM folders /usr/include)
      list(TRANSFORM folders PREPEND -I)
      list(APPEND options ${folders})
    endif()
  endforeach()
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${options} ${CMAKE_CXX23_STANDARD_COMPILE_OPTION} -x c++ -E -P
    -I${CMAKE_SOURCE_DIR}/src ${CMAKE_BINARY_DIR}/${name}.h OUTPUT_VARIABLE said COMMAND_ERROR_IS_FATAL ANY)
  string(SHA256 sum "${said}")
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    file(WRITE ${CMAKE_BINARY_DIR}/CMakeFiles/${name}.dir/cmake_pch.hxx.gch.sum ${sum})
  else()  # clang's file names the clone in which it was made, so it must not come from the cache
    file(WRITE ${CMAKE_BINARY_DIR}/CMakeFiles/${name}.dir/cmake_pch.hxx.pch.sum ${sum})
    set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER "")
  endif()
endfunction()

function(banyan_reuse_headers name source)
  if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    target_precompile_headers(${name} REUSE_FROM ${source})
  endif()
endfunction()

# Test code runs once for each time it is compiled, so optimising it takes longer than it saves.
function(banyan_test_options name)
  target_compile_options(${name} PRIVATE -O0 $<$<CONFIG:Release>:-g0> $<$<CONFIG:Release>:-U_FORTIFY_SOURCE>)
  if(NOT BANYAN_TESTS_IN_ALL)
    set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
endfunction()

# banyan_use_headers(target): the target uses the parsed headers, and like them is compiled without exceptions.
function(banyan_use_headers name)
  target_compile_options(${name} PRIVATE -fno-exceptions)
  banyan_reuse_headers(${name} banyan_headers)
endfunction()

# banyan_use_test_headers(target folder): the same for the tests of a folder. They have exceptions if the folder has.
function(banyan_use_test_headers name folder)
  banyan_test_options(${name})
  if(folder IN_LIST unwinding_folders)
    banyan_reuse_headers(${name} banyan_unwinding_test_headers)
  else()
    target_compile_options(${name} PRIVATE -fno-exceptions)
    banyan_reuse_headers(${name} banyan_test_headers)
  endif()
endfunction()

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS src/base/compiled_format.h)  # for its sum
set(common <algorithm> <array> <atomic> <bit> <chrono> <cmath> <cstdint> <cstring> <deque> <expected> <functional>
  <limits> <list> <map> <memory> <mutex> <optional> <set> <span> <string> <string_view> <unordered_map> <utility> <variant>
  <vector> <base/compiled_format.h>)
banyan_parse_headers(banyan_headers ${common})
target_compile_options(banyan_headers PRIVATE -fno-exceptions)
if(NOT CMAKE_BUILD_TYPE STREQUAL "Release")  # there, the server has one such unit
  banyan_parse_headers(banyan_unwinding_headers ${common})
endif()
if(BANYAN_TESTS)
  foreach(name banyan_test_headers banyan_unwinding_test_headers)
    banyan_parse_headers(${name} ${common} <gtest/gtest.h>)
    target_link_libraries(${name} PRIVATE GTest::gtest)
    banyan_test_options(${name})
  endforeach()
  target_compile_options(banyan_test_headers PRIVATE -fno-exceptions)
endif()
