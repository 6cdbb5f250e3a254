// DataDirectory: the two small files with which a server tells its next start about its data files.
//
// Vocabulary   At a clean shutdown the server leaves a *note* that says which files it had. The
//              next start reads and removes it. A copy of the whole directory keeps both in
//              agreement, so only a restore makes them differ.
//              A restore is *pending* from the start that finds its declaration
//              (data/persist/restore_declaration.h) until the group has taken the data over, so
//              that a crash in between does not undo it.
// Threads      The main worker's. The calls block on the disk. is_restoring(): any.
#pragma once

#include <atomic>
#include <string>

#include "base/files.h"
#include "config/settings.h"

namespace banyan::node {

class DataDirectory {
 public:
  // What the note says, compared with the present files. Without a note, all of these are false.
  struct Shutdown {
    bool was_primary = false;
    bool had_whole_aof = false;
    bool has_other_snapshot = false;
    bool has_backup = false;          // a person has put the snapshot there
    bool has_older_snapshot = false;  // the same, and it dates from before the shutdown
  };

  DataDirectory(Files& files, const config::Persistence& settings)
      : files_(files), settings_(settings) {}

  void leave_note(bool is_primary, bool has_whole_aof, UnixMs now);
  // Before the data are loaded.
  void open();
  const Shutdown& last_shutdown() const { return shutdown_; }

  // Takes the place of the file `declaration`, unless that is empty.
  Result<> begin_restore(const std::string& declaration);
  bool is_restoring() const { return is_restoring_; }
  Result<> end_restore();

 private:
  std::string snapshot_path() const { return settings_.directory + '/' + settings_.rdb_file; }
  std::string note_path() const { return snapshot_path() + ".shutdown"; }

  Files& files_;
  const config::Persistence& settings_;
  Shutdown shutdown_;
  std::string pending_path_;
  std::atomic<bool> is_restoring_ = false;
};

}  // namespace banyan::node
