// DataDirectory: keeps a second server away from this one's data files, and notices whether a
// person has replaced the snapshot while the server was shut down.
//
// Vocabulary   At a clean shutdown the server leaves a *note* that says which files it had. The
//              next start reads and removes it. A copy of the whole directory keeps both in
//              agreement, so only a restore makes them differ.
// Invariants   The server holds a lock for each kind of file that it writes by itself, if the
//              directory lets it create one.
// Threads      The main worker's. The calls block on the disk.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/files.h"
#include "config/settings.h"

namespace banyan::node {

class DataDirectory {
 public:
  explicit DataDirectory(Files& files) : files_(files) {}

  // At the start, and whenever the settings name other files.
  Result<> lock(const config::Persistence& settings);

  void leave_note(const config::Persistence& settings, bool is_primary, UnixMs now);
  // Before the data are loaded.
  void take_note(const config::Persistence& settings);
  bool has_backup() const { return has_backup_; }    // in the place of the snapshot
  bool was_primary() const { return was_primary_; }  // at the shutdown

 private:
  Files& files_;
  std::vector<std::unique_ptr<File>> locks_;
  bool has_backup_ = false, was_primary_ = false;
};

}  // namespace banyan::node
