// The files of the page, as they are in the program. They come from web/dist; web/embedded.cc puts
// them here.
//
// Threads   Constants.
#pragma once

#include "base/bytes.h"

namespace banyan::dashboard {

struct PageFile {
  Bytes plain, gzipped;
  Bytes digest;  // changes whenever the contents do
};

Bytes page_document();
PageFile page_script();
PageFile page_style();

}  // namespace banyan::dashboard
