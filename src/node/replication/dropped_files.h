// DroppedFiles: the files of dropped writes in the data directory: their names, and their room.
//
// Invariants   A name begins with the time, so names sort by age. At most kFilesMax files are kept.
// Threads      Any. The calls block on the disk.
#pragma once

#include <string>
#include <vector>

#include "base/files.h"

namespace banyan::node {

struct DroppedFiles {
  static constexpr std::size_t kFilesMax = 16;

  std::vector<std::string> list() const;
  // The name of the file that ends so, or else a new name.
  std::string name_for(const std::string& ending, UnixMs now) const;
  // Removes the oldest files until the rest fits, but never `newest`. Returns their names.
  std::vector<std::string> make_room(const std::string& newest, std::uint64_t bytes_max) const;
  std::string path_of(const std::string& name) const { return directory + '/' + name; }

  Files& files;
  std::string directory;
};

}  // namespace banyan::node
