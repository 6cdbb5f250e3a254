// The files of the page, compressed with gzip, as they are in the program. They come from
// web/dist; web/embedded.cc puts them here.
//
// Threads   Constants.
#pragma once

#include "base/bytes.h"

namespace banyan::dashboard {

Bytes page_document();
Bytes page_script();
Bytes page_style();

}  // namespace banyan::dashboard
