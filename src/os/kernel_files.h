// KernelFiles: the Files of env.h over the file system. Everything is opened close-on-exec; errors
// name the operation, the path and strerror's words.
//
// Invariants   A File may be read and written wherever the permissions allow it. One from
//              open_append writes at the end, always, whatever was seeked or truncated.
//              What exists() denies is certainly not there: a file that cannot be reached, or a
//              link to none, is one that cannot be opened. What create() made is locked while it is
//              open.
// Threads      KernelFiles: any thread. A File: one thread at a time.
// Failure      Result. A write_all that failed may have written a part.
#pragma once

#include "base/env.h"

namespace banyan::os {

class KernelFiles final : public Files {
 public:
  Result<std::unique_ptr<File>> open_read(const std::string& path) override;
  Result<std::unique_ptr<File>> create(const std::string& path) override;
  Result<std::unique_ptr<File>> open_append(const std::string& path) override;
  Result<std::unique_ptr<File>> open_update(const std::string& path) override;
  Result<std::unique_ptr<File>> lock(const std::string& path) override;
  Result<std::unique_ptr<ScratchFile>> create_scratch(const std::string& directory,
                                                      std::uint64_t expected_bytes) override;
  bool exists(const std::string& path) override;
  Result<UnixMs> modified(const std::string& path) override;
  Result<> rename(const std::string& from, const std::string& to) override;
  Result<> remove(const std::string& path) override;
  std::string follow_links(const std::string& path) override;
  bool copy_access(const std::string& from, const std::string& to) override;
  Result<> make_directories(const std::string& path) override;
  Result<std::vector<std::string>> list(const std::string& directory) override;
  Result<> sync_directory(const std::string& path) override;
  DiskSpace disk_space(const std::string& directory) override;
  Result<std::string> working_directory() override;
  Result<> change_directory(const std::string& path) override;
};

// As KernelFiles::create, but anyone may read a new file: monitoring reads the pid file.
Result<std::unique_ptr<File>> create_public(const std::string& path);

// Removes a file that a process has created and left when it was killed, unless one still writes
// it.
bool remove_if_abandoned(const std::string& path);

}  // namespace banyan::os
