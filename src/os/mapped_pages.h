// Pages (base/pages.h) as a memory mapping, which a mapping of a temporary file replaces.
//
// Threads   Any.
// Failure   If the disk cannot read a moved block, the kernel ends the process with SIGBUS.
#pragma once

#include "base/pages.h"

namespace banyan::os {

std::unique_ptr<Pages> map_pages(std::size_t size);
bool has_pages_on_disk();  // in this process

}  // namespace banyan::os
