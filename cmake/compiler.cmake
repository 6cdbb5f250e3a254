# How the compiler and the linker are called.
find_program(CCACHE ccache)
if(CCACHE)
  # Depend mode spares a second run of the preprocessor; ccache demands the sloppiness for cmake/parsed_headers.cmake.
  # What was compiled in one clone serves every other: paths count from the source folder.
  # With huge pages for what they allocate, the compilers spend half as long in the kernel.
  # ccache leaves a path after -Xclang absolute, so it is told to ignore that of the parsed headers. Their sum still counts.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1 CCACHE_SLOPPINESS=pch_defines,time_macros
    "CCACHE_IGNOREOPTIONS=-Xclang ${CMAKE_BINARY_DIR}/CMakeFiles/*"
    CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 GLIBC_TUNABLES=glibc.malloc.hugetlb=1 ${CCACHE})
endif()

add_compile_options(-pipe -fno-omit-frame-pointer ${portable_options})
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  # The builds of the tests look for warnings and check format strings. Users need not wait for that again.
  if(fmt_VERSION VERSION_LESS 11)
    add_compile_definitions(FMT_CONSTEVAL=)
  endif()
  # Nothing uses type information at run time, and the processor reorders instructions by itself.
  add_compile_options(-fno-rtti "$<$<CXX_COMPILER_ID:GNU>:-fno-schedule-insns2;-fno-ipa-icf>")
else()
  add_compile_options(-Wall -Wextra -Wshadow -Wconversion -Wswitch-enum)
endif()
if(BANYAN_WERROR)
  add_compile_options(-Werror)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # A tenth of the compiler's time went into collecting its garbage.
  add_compile_options(--param=ggc-min-expand=100 --param=ggc-min-heapsize=600000)
  # gcc sees such reads in std::optional and std::expected where there are none, once it optimises; and in
  # std::string, writes beyond its end.
  add_compile_options(-Wno-subobject-linkage -Wno-maybe-uninitialized -Wno-array-bounds -Wno-restrict -Wno-stringop-overflow
    -Wno-stringop-overread)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64" AND NOT BANYAN_SANITIZE)
    # These options make gcc copy small structures 8 bytes at a time. A read of 16 bytes that were
    # just written in two halves stalls until both are in the cache. Structures with padding still
    # stall; `perf annotate` shows that as an expensive load shortly after the stores.
    add_compile_options(-mtune-ctrl=^sse_unaligned_load_optimal -fno-tree-slp-vectorize)
  endif()
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_compile_options(-Wno-sign-conversion -Wno-macro-redefined)
  if(BANYAN_SANITIZE MATCHES "address")
    add_compile_definitions(__SANITIZE_ADDRESS__)  # as gcc does
  endif()
endif()
if(BANYAN_SANITIZE)
  add_compile_options(-fsanitize=${BANYAN_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${BANYAN_SANITIZE})
endif()
# The package and the archive bring libraries along in lib/banyan. The older kind of search path also holds for the libraries
# that those need. It is the same in the build, where CMake would otherwise add empty entries, which mean the working directory.
list(PREPEND CMAKE_INSTALL_RPATH "$ORIGIN/../lib/banyan")
set(CMAKE_INSTALL_RPATH_USE_LINK_PATH ON)
set(CMAKE_BUILD_WITH_INSTALL_RPATH ON)
add_link_options(LINKER:--disable-new-dtags)
find_program(MOLD mold)
if(MOLD AND CMAKE_BUILD_TYPE STREQUAL "Debug" AND NOT CMAKE_CROSSCOMPILING)
  add_link_options(-fuse-ld=mold)  # a test run links a hundred programs
endif()
if(BANYAN_FUZZ)
  # libFuzzer needs no more than these counters, which cost the unit tests little. The preset `fuzz` also traces comparisons.
  add_compile_options(-fsanitize-coverage=inline-8bit-counters,pc-table)
endif()
