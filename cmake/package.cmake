# The Debian packages `banyan` and `libbanyan-dev`, which CPack makes (./dev package). What only `banyan` holds is a component
# of its own, `system`: it has fixed places outside any prefix.
set(system COMPONENT system EXCLUDE_FROM_ALL)
set(packaging ${PROJECT_SOURCE_DIR}/packaging)
set(written ${PROJECT_BINARY_DIR}/system)

# The whole folder, because its pages link to each other. tools/check_docs.py ensures that no link leads out of it.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs/ DESTINATION /usr/share/doc/banyan ${system})
install(PROGRAMS ${packaging}/new-instance ${packaging}/install-deployment DESTINATION /usr/lib/banyan ${system})
install(DIRECTORY ${PROJECT_SOURCE_DIR}/examples DESTINATION /usr/share/doc/banyan ${system})
install(FILES ${packaging}/logrotate DESTINATION /etc/logrotate.d RENAME banyan ${system})
install(FILES ${packaging}/vip/banyan-vip@.service DESTINATION /lib/systemd/system ${system})
# Keep these files as they were released, even their comments. If both the administrator and the package have changed one,
# dpkg asks which to keep, and an unattended upgrade stops.
set(conffiles "/etc/logrotate.d/banyan\n")

# Each release of Debian has another, incompatible version of these, so the package has its own copies. The same
# holds for the compiler's libraries, which are newer than Debian's.
foreach(name libstdc++.so.6 libgcc_s.so.1)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=${name} OUTPUT_VARIABLE library OUTPUT_STRIP_TRAILING_WHITESPACE)
  file(REAL_PATH ${library} library)
  install(FILES ${library} DESTINATION /usr/lib/banyan RENAME ${name} ${system})
  # CPack strips only what this project has built.
  install(CODE "execute_process(COMMAND \"${CMAKE_STRIP}\" --strip-unneeded \"\$ENV{DESTDIR}/usr/lib/banyan/${name}\"
    COMMAND_ERROR_IS_FATAL ANY)" ${system})
endforeach()
get_target_property(fmt_library fmt::fmt LOCATION)
foreach(library ${fmt_library} ${BANYAN_yaml-cpp_LIBRARY} ${BANYAN_simdjson_LIBRARY} ${BANYAN_re2_LIBRARY}
    ${BANYAN_utf8proc_LIBRARY} ${BANYAN_hwy_LIBRARY})
  string(REGEX REPLACE "[.]so.*" ".so.*" versions ${library})
  file(GLOB files ${versions})
  install(FILES ${files} DESTINATION /usr/lib/banyan ${system})
endforeach()

# banyan_service(program configuration own options...): packaging/CONFIGURATION.conf, and the services that run the program
# with it: one (NAME.service), and one for each further port (NAME@.service). The program tells systemd when it is ready.
# `own` are lines of its units alone.
function(banyan_service program configuration own)
  list(JOIN ARGN " " options)
  string(REGEX REPLACE "(.+)" " \\1" options "${options}")
  string(REPLACE banyan-server banyan unit ${program})
  set(folder banyan)
  set(instance "")
  set(prepare "")
  configure_file(${packaging}/service.in ${written}/${unit}.service @ONLY)
  set(instance "@%i")
  set(folder banyan/%i)
  set(prepare "ExecStartPre=/usr/lib/banyan/new-instance ${configuration} %i\n")
  configure_file(${packaging}/service.in ${written}/${unit}@.service @ONLY)
  install(FILES ${written}/${unit}.service ${written}/${unit}@.service DESTINATION /lib/systemd/system ${system})
  install(FILES ${packaging}/${configuration}.conf DESTINATION /etc/banyan ${system})
  install(FILES ${packaging}/${configuration}.conf DESTINATION /usr/share/banyan ${system})  # for new-instance
  set(conffiles "${conffiles}/etc/banyan/${configuration}.conf\n" PARENT_SCOPE)
endfunction()
set(server "# Data are saved before it ends, however long that takes.
TimeoutStopSec=infinity")
banyan_service(banyan-server banyan "${server}" --supervised systemd --daemonize no)
banyan_service(banyan-sentinel sentinel "${server}" --supervised systemd --daemonize no)
set(others "# Wrong settings stay wrong.
RestartPreventExitStatus=2
# It need not wait for servers that do not answer.
TimeoutStopSec=10")
set(proxy [[

# Another process takes its place, with its clients. The reload has succeeded when that process has reported to systemd.
ExecReload=+/bin/sh -c 'kill -USR1 $MAINPID && for attempt in $$(seq 100); do sleep 0.1; \
  [ "$$(systemctl show -P MainPID %n)" = $MAINPID ] || exit 0; done; \
  echo "no new process has taken over; the old one still serves" >&2; exit 1'
NotifyAccess=all]])
set(dashboard "
# It reads its certificates again.
ExecReload=/bin/sh -c 'kill -HUP $MAINPID'")
set(backup "
# It reads its settings, keys and passwords again.
ExecReload=/bin/sh -c 'kill -HUP $MAINPID'
# It exits while another program writes to its destination.
RestartSec=5")
foreach(name proxy dashboard relay backup)
  if(TARGET banyan-${name} AND EXISTS ${packaging}/${name}.conf)
    banyan_service(banyan-${name} ${name} "${others}${${name}}")
  endif()
endforeach()
file(WRITE ${written}/conffiles ${conffiles})

# Debian wants a changelog; ours is the history of the repository.
set(maintainer "The Banyan authors <banyan@example.org>")
if(DEFINED ENV{DEBEMAIL})  # as Debian's own tools have it
  set(maintainer "$ENV{DEBFULLNAME} <$ENV{DEBEMAIL}>")
endif()
set(BANYAN_REVISION 1 CACHE STRING "Number behind the version of the Debian packages")
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
file(WRITE ${written}/changelog "banyan (${PROJECT_VERSION}-${BANYAN_REVISION}) stable; urgency=medium\n
  * Built from the repository; its history tells what has changed.\n
 -- ${maintainer}  ${date}\n")
execute_process(COMMAND gzip -9nf ${written}/changelog)
foreach(package banyan libbanyan-dev)
  set(component system)
  if(package STREQUAL "libbanyan-dev")
    set(component client-system)
  endif()
  install(FILES ${packaging}/debian/copyright DESTINATION /usr/share/doc/${package} COMPONENT ${component} EXCLUDE_FROM_ALL)
  install(FILES ${written}/changelog.gz DESTINATION /usr/share/doc/${package} RENAME changelog.Debian.gz
    COMPONENT ${component} EXCLUDE_FROM_ALL)
endforeach()

# The client library is a project of its own, so that others can build it alone.
set(components programs system)
if(EXISTS ${PROJECT_SOURCE_DIR}/src/library/CMakeLists.txt)
  include(ExternalProject)
  set(library ${PROJECT_BINARY_DIR}/library)
  list(JOIN CMAKE_CXX_COMPILER_LAUNCHER "^" launcher)
  # Applications link it with the distribution's C++ library, so the distribution's compiler builds it.
  find_program(BANYAN_SYSTEM_COMPILER g++ HINTS /usr/bin)
  ExternalProject_Add(banyan-library SOURCE_DIR ${PROJECT_SOURCE_DIR}/src/library BINARY_DIR ${library}
    LIST_SEPARATOR ^ CMAKE_ARGS -DCMAKE_BUILD_TYPE=Release -DCMAKE_INSTALL_PREFIX=/usr -DCMAKE_CXX_COMPILER=${BANYAN_SYSTEM_COMPILER}
    -DCMAKE_INSTALL_LIBDIR=lib/${CMAKE_LIBRARY_ARCHITECTURE} -DCMAKE_CXX_COMPILER_LAUNCHER=${launcher}
    INSTALL_COMMAND "" BUILD_ALWAYS ON EXCLUDE_FROM_ALL ON)
  install(CODE "execute_process(COMMAND ${CMAKE_COMMAND} --install ${library} --prefix \${CMAKE_INSTALL_PREFIX}
    COMMAND_ERROR_IS_FATAL ANY)" COMPONENT client EXCLUDE_FROM_ALL)
  list(APPEND components client client-system)
else()
  add_custom_target(banyan-library)
endif()

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_CONTACT ${maintainer})
set(CPACK_PACKAGE_VERSION ${PROJECT_VERSION})
set(CPACK_DEBIAN_PACKAGE_RELEASE ${BANYAN_REVISION})
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_COMPRESSION_TYPE xz)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL ${components})

set(CPACK_DEBIAN_BANYAN_PACKAGE_NAME banyan)
set(CPACK_DEBIAN_BANYAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_BANYAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_BANYAN_PACKAGE_DEPENDS "adduser")
set(CPACK_DEBIAN_BANYAN_PACKAGE_RECOMMENDS "redis-tools, logrotate, libicu72 | libicu74 | libicu76, libgeos-c1v5 | libgeos-c1t64")
set(CPACK_DEBIAN_BANYAN_PACKAGE_SUGGESTS "librdkafka1, keepalived, nftables, haproxy")
set(CPACK_DEBIAN_BANYAN_DESCRIPTION "in-memory data store that speaks Redis's protocols
Banyan is built for high availability. Clients, configuration files, data
files and replication links of Redis work with it unchanged.
.
This package has the server, the Sentinel that replaces failed servers, a
proxy that makes many servers look like one, a relay that passes changes on,
a program for backups, and the command banyan, which sets up a deployment,
examines a machine and takes over a running Redis.")
set(CPACK_DEBIAN_BANYAN_PACKAGE_CONTROL_EXTRA ${written}/conffiles ${packaging}/debian/postinst ${packaging}/debian/prerm
  ${packaging}/debian/postrm)

set(CPACK_DEBIAN_LIBRARY_PACKAGE_NAME libbanyan-dev)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_DEPENDS "libssl-dev")
set(CPACK_DEBIAN_LIBRARY_DESCRIPTION "client library of the data store Banyan
For programs in C++ that use servers of Banyan or Redis: headers, the library,
and what CMake's find_package(banyan) needs.")

include(CPack)
cpack_add_component_group(banyan)
cpack_add_component_group(library)
cpack_add_component(programs GROUP banyan)
cpack_add_component(system GROUP banyan)
cpack_add_component(client GROUP library)
cpack_add_component(client-system GROUP library)
