# The files of a folder are compiled as one unit, a batch. Reading our headers and instantiating their templates takes the
# compiler up to ten seconds, and a batch pays that once instead of once for each file.
#
# A file therefore shares its internal names with its neighbours: "redefinition of ..." means that two of them give one
# name to different things. The names below are the exception, since many files have them: each file gets its own.
#
# A file that opens a namespace (`using namespace`) or defines an alias `State` changes the meaning of what follows it. Such
# a file is compiled only with files that open the same, and after all others.
option(BANYAN_BATCHES "Compile several files as one" ON)
set(own_names kTable kSubcommands kFlags kAdmin kGrow kRead kReads kReadsAndUpdates In
  Scenario kTrouble kHealing kPlayLimit)
set(own_names_of_tests Model)

# The release build goes further and compiles each of these lists of folders as one unit, with the options of the first folder,
# because neighbours instantiate the same templates. The builds for tests do not, so that an edit recompiles little.
set(joined_folders
  "base resp os net"
  "config options"
  "data/encodings data/sketches data/values data/store data/log data/persist"
  "commands users"
  "commands/strings commands/streams commands/collections commands/filters commands/keys protocols/active/journal protocols/active protocols/active/types protocols/active/copies"
  "dispatch scripts scripts/libraries"
  "protocols/cluster protocols/sentinel protocols/migration protocols/storage")
if(NOT BANYAN_BATCHES OR NOT CMAKE_BUILD_TYPE STREQUAL "Release")
  set(joined_folders "")
endif()

# banyan_batches(RESULT files...): the units to compile in the place of these files.
function(banyan_batches result)
  if(NOT BANYAN_BATCHES)
    set(${result} ${ARGN} PARENT_SCOPE)
    return()
  endif()
  set(plain)
  set(kinds)
  foreach(file ${ARGN})
    file(STRINGS ${file} opened REGEX "^(using namespace|using State =)")
    list(FILTER opened EXCLUDE REGEX "(commands|literals);$")
    if(opened)
      string(MAKE_C_IDENTIFIER "${opened}" kind)
      list(APPEND kinds ${kind})
      list(APPEND files_${kind} ${file})
    else()
      list(APPEND plain ${file})
    endif()
  endforeach()
  list(REMOVE_DUPLICATES kinds)
  list(POP_FRONT kinds first)
  list(APPEND plain ${files_${first}})
  set(compiled)
  if(plain)
    banyan_write_batch(compiled ${plain})
  endif()
  foreach(kind ${kinds})
    banyan_write_batch(written ${files_${kind}})
    list(APPEND compiled ${written})
  endforeach()
  set(${result} ${compiled} PARENT_SCOPE)
endfunction()

# Paths count from the source folder: another clone writes the same batch, and ccache knows it.
function(banyan_write_batch written first)
  set(text "")
  foreach(file ${first} ${ARGN})
    file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${file})
    get_filename_component(stem ${file} NAME_WE)
    set(names ${own_names})
    if(stem MATCHES "_test$")
      list(APPEND names ${own_names_of_tests})
    endif()
    foreach(name ${names})
      string(APPEND text "#define ${name} ${name}_of_${stem}\n")
    endforeach()
    string(APPEND text "#include \"${path}\"\n")
    foreach(name ${names})
      string(APPEND text "#undef ${name}\n")
    endforeach()
  endforeach()
  file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${first})
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/batches/${path} CONTENT "${text}" @ONLY)
  set(${written} ${CMAKE_BINARY_DIR}/batches/${path} PARENT_SCOPE)
endfunction()
