// The files of web/dist, compressed, inside the program. The build names their folder.
#include "programs/dashboard/files.h"

#define EMBED(name, file)                                                                    \
  __asm__(".section .rodata\n" #name "_begin:\n.incbin \"" PAGE_FOLDER "/" file "\"\n" #name \
          "_end:\n.byte 0\n.previous\n");                                                    \
  extern "C" const char name##_begin[], name##_end[]

EMBED(banyan_page_document, "index.html.gz");
EMBED(banyan_page_script, "page.js.gz");
EMBED(banyan_page_style, "page.css.gz");

namespace banyan::dashboard {

Bytes page_document() { return {banyan_page_document_begin, banyan_page_document_end}; }
Bytes page_script() { return {banyan_page_script_begin, banyan_page_script_end}; }
Bytes page_style() { return {banyan_page_style_begin, banyan_page_style_end}; }

}  // namespace banyan::dashboard
