// Parts of files: read in pieces, copied, cut off without being lost.
//
// Threads   None. The calls block on the disk.
// Failure   Errc::io; errors of `take` come through as they are.
#pragma once

#include <functional>
#include <string>

#include "base/env.h"

namespace banyan::check {

// From byte `begin` on, until `take` answers false or the file ends.
Result<> read_pieces(Files& files, const std::string& path, std::uint64_t begin,
                     const std::function<Result<bool>(Bytes)>& take);
// The bytes from `begin` to `end` become the file `to`, on disk when this returns.
Result<> copy_part(Files& files, const std::string& path, std::uint64_t begin, std::uint64_t end,
                   const std::string& to);
// A name beside `path` that no file has yet: "<path>.<what>.<n>".
std::string free_name(Files& files, const std::string& path, Bytes what);
// Shortens the file to `size`. What is cut off lies in the file of the returned name.
Result<std::string> cut_off(Files& files, const std::string& path, std::uint64_t size);
// In which line byte `end` is; the first is 1, and begins at `begin`.
Result<std::uint64_t> line_at(Files& files, const std::string& path, std::uint64_t begin,
                              std::uint64_t end);

}  // namespace banyan::check
