# The compilers that can build the client library, and `portable_options`, with which the code means the same on all of them.
# Applications build the library with their own compilers, so it accepts older ones than the programs do
# (cmake/requirements.cmake). The file is here because the library is built from src alone.
set(oldest_GNU 12)
set(oldest_Clang 16)
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${oldest_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "Banyan needs GCC ${oldest_GNU}, Clang ${oldest_Clang} or a later version for C++23, and "
    "${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}. Name another compiler with -DCMAKE_CXX_COMPILER=PROGRAM.")
endif()

# A replica repeats commands such as ZUNIONSTORE, and must get the same last digit as its primary, so no compiler may fuse a
# product with a sum. Characters are unsigned on ARM by default.
set(portable_options -ffp-contract=off -fsigned-char)
list(APPEND portable_options -DFMT_DEPRECATED_HEAVY_CORE)  # otherwise, <fmt/core.h> of fmt 12.2 lacks fmt::format()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19)
  # libstdc++ hides <expected> from these versions unless concepts claim to be newer.
  list(APPEND portable_options -D__cpp_concepts=202002L -Wno-builtin-macro-redefined)
endif()
