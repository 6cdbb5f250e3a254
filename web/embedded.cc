// The files of web/dist, inside the program. The build names their folder.
#include "programs/dashboard/files.h"

#define EMBED(name, file)                                                                    \
  __asm__(".section .rodata\n" #name "_begin:\n.incbin \"" PAGE_FOLDER "/" file "\"\n" #name \
          "_end:\n.byte 0\n.previous\n");                                                    \
  extern "C" const char name##_begin[], name##_end[]

EMBED(banyan_page_document, "index.html");
EMBED(banyan_page_script, "page.js");
EMBED(banyan_page_script_gzip, "page.js.gz");
EMBED(banyan_page_style, "page.css");
EMBED(banyan_page_style_gzip, "page.css.gz");

namespace banyan::dashboard {

Bytes page_document() { return {banyan_page_document_begin, banyan_page_document_end}; }

PageFile page_script() {
  return {.plain = {banyan_page_script_begin, banyan_page_script_end},
          .gzipped = {banyan_page_script_gzip_begin, banyan_page_script_gzip_end},
          .digest = PAGE_DIGEST};
}

PageFile page_style() {
  return {.plain = {banyan_page_style_begin, banyan_page_style_end},
          .gzipped = {banyan_page_style_gzip_begin, banyan_page_style_gzip_end},
          .digest = PAGE_DIGEST};
}

}  // namespace banyan::dashboard
