// The kernel's ScratchFile (base/files.h).
//
// The file bypasses the page cache, because a container is charged for that, and the values that
// are worth caching are in memory already. On a file system without direct I/O, it asks the kernel
// to drop the pages instead.
//
// Threads   As ScratchFile says.
#pragma once

#include "base/files.h"

namespace banyan::os {

Result<std::unique_ptr<ScratchFile>> create_scratch_file(const std::string& directory,
                                                         std::uint64_t expected_bytes);

}  // namespace banyan::os
