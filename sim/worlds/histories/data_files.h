// DataFiles: reads which writes the files of a server hold, and replaces these files.
//
// It searches the bytes for the names of keys and does not use the server's loader, so its answers
// do not depend on which file the server would choose.
//
// Vocabulary   Each write creates a key of its own, so a *copy* of the data is a set of numbers.
//              Every copy begins with write 0. A sequence has at most one FLUSHALL, which counts as
//              write kFlush. A copy without the key of write 0 has then seen the FLUSHALL, and
//              *contains* the writes that it removed. These writes and kFlush are called `flushed`.
// Threads      None.
#pragma once

#include <map>

#include "sim/kernel/disk.h"

namespace banyan::sim::histories {

using Writes = std::uint64_t;  // bit n stands for write n
inline constexpr unsigned kFlush = 30, kWritesMax = 32;

std::string key_of(unsigned number);
// `text` has the keys of a whole data set, or the commands that created it.
Writes copy_in(Bytes text, Writes flushed);

class DataFiles {
 public:
  using Contents = std::map<std::string, std::string>;  // by path

  DataFiles(Disk& disk, Writes flushed) : disk_(disk), flushed_(flushed) {}

  // `has_aof`: the server keeps its append-only file up to date, so its snapshot adds nothing.
  Writes copy(bool has_aof) const;
  Writes dropped_writes() const;
  // What decides about the next start, without times and offsets.
  std::string describe() const;

  // The snapshot, the append-only directory and the list of members.
  Contents contents() const;
  void replace_by(const Contents& contents);
  // These leave all other files in place.
  void declare_restore(const Contents& backup);
  void declare_restore_without_history();

 private:
  std::vector<std::string> paths_in(const std::string& directory) const;
  std::string append_only_file() const;  // the base and the increments; empty if there is none
  Writes copy_in_file(Bytes text) const { return text.empty() ? 0 : copy_in(text, flushed_); }

  Disk& disk_;
  Writes flushed_;
};

}  // namespace banyan::sim::histories
