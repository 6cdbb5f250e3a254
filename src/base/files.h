// File, Files: the file system as a node sees it; a part of Env (base/env.h).
//
// Threads   Any. The calls block on the disk.
// Failure   Errc::io.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/time.h"

namespace banyan {

// An open file. Writes go where the last one ended.
class File {
 public:
  virtual ~File() = default;
  virtual Result<std::size_t> read(char* to, std::size_t room) = 0;  // 0 at the end
  virtual Result<> write_all(Bytes data) = 0;
  virtual Result<> sync() = 0;  // data and size are on disk; after an error nothing may be assumed
  virtual Result<std::uint64_t> size() = 0;
  virtual Result<> truncate(std::uint64_t size) = 0;
  virtual Result<> seek(std::uint64_t position) = 0;
};

// A file without a name, which ends with this object or with the process. It is never synced.
// Several threads may use it at once.
class ScratchFile {
 public:
  static constexpr std::size_t kBlockBytes = 4096;
  struct alignas(kBlockBytes) Block {
    char bytes[kBlockBytes];
  };
  static constexpr std::size_t blocks_for(std::size_t bytes) {
    return (bytes + kBlockBytes - 1) / kBlockBytes;
  }

  virtual ~ScratchFile() = default;
  // The offset must be a multiple of kBlockBytes.
  virtual Result<> write_at(std::uint64_t offset, std::span<const Block> blocks) = 0;
  // Reads any range of what has been written.
  virtual Result<> read_at(std::uint64_t offset, std::span<char> to) = 0;
  // For Loop::start_read(). It is -1 unless the file is open for direct I/O.
  virtual int direct_descriptor() const { return -1; }
};

struct DiskSpace {
  std::uint64_t size = 0, free = 0;
};

class Files {
 public:
  virtual ~Files() = default;
  virtual Result<std::unique_ptr<File>> open_read(const std::string& path) = 0;
  virtual Result<std::unique_ptr<File>> create(const std::string& path) = 0;  // truncates; 0640
  virtual Result<std::unique_ptr<File>> open_append(const std::string& path) = 0;
  // One that exists, to be read and written from its beginning.
  virtual Result<std::unique_ptr<File>> open_update(const std::string&) { return fail(Errc::io); }
  // Locks the file. Fails with ErrorKind::lock_is_held while another process has the lock.
  virtual Result<std::unique_ptr<File>> lock(const std::string& path) { return create(path); }
  virtual Result<std::unique_ptr<ScratchFile>> create_scratch(const std::string& /*directory*/,
                                                              std::uint64_t /*expected_bytes*/) {
    return fail(Errc::io);
  }
  virtual bool exists(const std::string& path) = 0;
  virtual Result<UnixMs> modified(const std::string&) { return fail(Errc::io); }  // last written
  virtual Result<> rename(const std::string& from, const std::string& to) = 0;    // replaces
  virtual Result<> remove(const std::string& path) = 0;
  virtual std::string follow_links(const std::string& path) { return path; }  // to their end
  // Gives `to` the owner, the permissions and the access list of `from`, if that exists. False: not
  // all of them could be given, or `from` has further names (hard links).
  virtual bool copy_access(const std::string&, const std::string&) { return true; }
  virtual Result<> make_directories(const std::string& path) = 0;
  virtual Result<std::vector<std::string>> list(const std::string& directory) = 0;  // sorted names
  virtual Result<> sync_directory(const std::string& path) = 0;
  // Both figures are 0 if the directory cannot be written, or if its files would take memory.
  virtual DiskSpace disk_space(const std::string&) { return {1ULL << 50, 1ULL << 50}; }
  virtual Result<std::string> working_directory() = 0;
  virtual Result<> change_directory(const std::string& path) = 0;
};

// For configuration-sized files.
Result<std::string> read_whole_file(Files& files, const std::string& path);
std::string directory_of(const std::string& path);  // "." when it names none

}  // namespace banyan
