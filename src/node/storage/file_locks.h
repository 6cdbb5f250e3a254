// FileLocks: keeps servers that run in one directory away from each other's data files.
//
// Vocabulary   The lock file of a snapshot or of an append-only file names the port of its last
//              holder. A server whose snapshot is another's becomes a *guest*: it saves to a file
//              with its port in the name, also after later starts. A directory with such a file is
//              *shared*. There, files stay with their port even while their server is down.
// Invariants   The server holds a lock for each kind of file that it writes, if the directory lets
//              it create one.
// Threads      The main worker's. The calls block on the disk.
// Failure      The error names the lock of the other server.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/files.h"
#include "config/settings.h"

namespace banyan::node {

class Node;

class FileLocks {
 public:
  explicit FileLocks(Node& node) : node_(node) {}

  // At the start. For a guest, this and before_save() change the setting dbfilename.
  Result<> start();
  Result<> before_save();
  Result<> on_settings(const config::Settings& settings);

  // The snapshot that a new guest begins with, as it would in Redis. It is empty for other servers.
  const std::string& inherited_snapshot() const { return inherited_; }
  bool may_use_aof() const { return may_use_aof_; }

 private:
  bool take(const std::string& lock, std::uint16_t port);
  bool is_reserved(const std::string& lock) const;
  bool is_held_at_other_port(const std::string& lock) const;
  void become_guest();

  Node& node_;
  std::map<std::string, std::unique_ptr<File>> held_;  // by path
  std::string inherited_;
  bool may_use_aof_ = true;
};

}  // namespace banyan::node
