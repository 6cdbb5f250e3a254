// The files of the page, which web/embedded.cc embeds in the program from web/dist.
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
