# What `cmake --install build/release --prefix DIR` installs: the programs, their man pages and the shell's completion.
# cmake/package.cmake makes Debian packages of it.
include(GNUInstallDirs)

# A new program joins by its name here, and by its table of options in banyan-render-manual below. `banyan NAME` runs it as
# soon as it is installed.
set(programs banyan banyan-server banyan-check banyan-proxy banyan-dashboard banyan-relay banyan-backup banyan-restore
  banyan-deploy banyan-operator)
foreach(program ${programs})
  if(TARGET ${program})
    list(APPEND installed ${program})
    install(TARGETS ${program} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT programs)
  endif()
endforeach()
install(FILES ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/banyan-sentinel  # a link to banyan-server
  ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/banyan-restore  # and one to banyan-backup
  DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT programs)

set(vip ${PROJECT_SOURCE_DIR}/packaging/vip)
install(PROGRAMS ${vip}/check-proxy ${vip}/lvs-check-proxy ${vip}/prepare-director
  DESTINATION ${CMAKE_INSTALL_DATADIR}/banyan/vip COMPONENT programs)
install(FILES ${vip}/keepalived.conf ${vip}/lvs.conf ${vip}/haproxy.cfg ${vip}/banyan-vip@.service
  DESTINATION ${CMAKE_INSTALL_DATADIR}/banyan/vip COMPONENT programs)

file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/pages)  # unlike Ninja, Make does not create the folder of an output

# banyan_page(file folder source words...): the file `source`, or what the program `source` prints; compressed if the name
# ends in .gz.
function(banyan_page file folder source)
  if(CMAKE_CROSSCOMPILING AND NOT CMAKE_CROSSCOMPILING_EMULATOR)
    return()  # the programs that print the pages cannot run here
  endif()
  set(page ${PROJECT_BINARY_DIR}/pages/${file})
  string(REGEX REPLACE "\\.gz$" "" plain ${page})
  set(compress "")
  if(NOT plain STREQUAL page)
    set(compress COMMAND gzip -9nf ${plain})
  endif()
  set(print ${source} ${ARGN})
  if(NOT ARGN)
    set(print cat ${source})
  endif()
  set(inputs ${source})
  foreach(word ${ARGN})
    if(EXISTS ${word})
      list(APPEND inputs ${word})
    endif()
  endforeach()
  add_custom_command(OUTPUT ${page} COMMAND ${print} > ${plain} ${compress} DEPENDS ${inputs}
    WORKING_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_property(GLOBAL APPEND PROPERTY banyan_pages ${page})
  install(FILES ${page} DESTINATION ${folder} COMPONENT programs)
endfunction()

# The man pages of the programs and the completion are made from their tables of options (src/options/table.h).
file(GLOB renderer CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tools/render_manual/*.cc)
banyan_program(banyan-render-manual front ${renderer})
target_link_libraries(banyan-render-manual banyan_config banyan_check banyan_proxy_program banyan_dashboard_program banyan_relay
  banyan_backup banyan_deploy_program banyan_operator)

set(manual ${PROJECT_SOURCE_DIR}/packaging/man)
foreach(program ${programs})
  banyan_page(${program}.1.gz ${CMAKE_INSTALL_MANDIR}/man1 banyan-render-manual ${program} ${manual}/${program}.1)
endforeach()
banyan_page(banyan-sentinel.1.gz ${CMAKE_INSTALL_MANDIR}/man1 ${manual}/banyan-sentinel.1)
banyan_page(banyan.conf.5.gz ${CMAKE_INSTALL_MANDIR}/man5 banyan-render-docs man-settings)
banyan_page(banyan-commands.7.gz ${CMAKE_INSTALL_MANDIR}/man7 banyan-render-docs man-commands)
foreach(program ${programs} banyan-sentinel)  # bash looks for a file with the program's name
  banyan_page(${program} ${CMAKE_INSTALL_DATADIR}/bash-completion/completions banyan-render-manual completion)
endforeach()
get_property(pages GLOBAL PROPERTY banyan_pages)
add_custom_target(banyan-installed ALL DEPENDS ${pages} ${installed})

include(cmake/package.cmake)
