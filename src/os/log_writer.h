// LogWriter: where the lines of the node's log go, standard output or a file.
//
// Invariants   A line is one write(2) to a descriptor opened for appending, so that lines of
//              different threads and processes do not mix. Each line goes to the file that has the
//              log's name at that time: logrotate may rename or remove it without telling anyone.
// Threads      Any.
// Failure      A line that cannot be written is lost: a full disk must not stop the node. While no
//              file can be opened under the name, lines go to the last one.
#pragma once

#include <sys/types.h>
#include <mutex>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "os/descriptor.h"

namespace banyan::os {

class LogWriter {
 public:
  // `permissions` are those of the first file that it creates; later ones copy their predecessor.
  explicit LogWriter(mode_t permissions = 0644);

  void write(Bytes line);
  // For a log that must be complete. Fails unless the line is in the file that has the log's name.
  Result<> write_or_fail(Bytes line);
  int descriptor() const { return log_.get(); }  // stays the same, whatever the file
  // Empty = standard output. After an error the log goes where it went before.
  Result<> set_file(const std::string& path);

 private:
  bool is_current() const;
  Result<> open();
  Result<> append(Bytes line);

  std::mutex mutex_;
  std::string path_;  // as given: relative to the node's present directory, as with Redis
  dev_t device_ = 0;  // of the file that is open
  ino_t inode_ = 0;
  mode_t permissions_;         // for the next file
  bool ends_in_part_ = false;  // the last line was cut off: the disk was full
  Descriptor log_;
};

}  // namespace banyan::os
