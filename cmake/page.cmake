# The page of banyan-dashboard: the files of web/dist, plain and compressed, in the library of its program.
# `npm run build` in web/ makes them; a build of the server needs no Node.
#
# ccache does not see what .incbin reads: the digest makes another compilation of each other page. It is also the ETag.
set(page_folder ${PROJECT_BINARY_DIR}/page)
file(MAKE_DIRECTORY ${page_folder})
set(page_digest "")
foreach(file index.html page.js page.css)
  add_custom_command(OUTPUT ${page_folder}/${file} ${page_folder}/${file}.gz
    COMMAND ${CMAKE_COMMAND} -E copy ${PROJECT_SOURCE_DIR}/web/dist/${file} ${page_folder}/${file}
    COMMAND gzip -9nc ${PROJECT_SOURCE_DIR}/web/dist/${file} > ${page_folder}/${file}.gz
    DEPENDS ${PROJECT_SOURCE_DIR}/web/dist/${file})
  list(APPEND page_files ${page_folder}/${file}.gz)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS web/dist/${file})
  file(SHA256 ${PROJECT_SOURCE_DIR}/web/dist/${file} digest)
  string(APPEND page_digest ${digest})
endforeach()
string(SHA256 page_digest ${page_digest})
set_source_files_properties(web/embedded.cc PROPERTIES OBJECT_DEPENDS "${page_files}"
  COMPILE_DEFINITIONS "PAGE_FOLDER=\"${page_folder}\";PAGE_DIGEST=\"${page_digest}\"" SKIP_PRECOMPILE_HEADERS ON)
target_sources(banyan_dashboard_program PRIVATE web/embedded.cc ${page_files})
