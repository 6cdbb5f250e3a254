// DroppedFiles: names the files of dropped writes in the data directory, and limits the space that
// they take.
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
  static std::string new_name(const std::string& ending, UnixMs now);
  // Returns the name of the existing file with this ending, or else a new name.
  std::string name_for(const std::string& ending, UnixMs now) const;
  // Removes the oldest files until the rest fits, but never `newest`. Returns the removed names.
  std::vector<std::string> make_room(const std::string& newest, std::uint64_t bytes_max) const;
  std::string path_of(const std::string& name) const { return directory + '/' + name; }

  Files& files;
  std::string directory;
};

}  // namespace banyan::node
