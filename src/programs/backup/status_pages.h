// StatusPages: /metrics, /health and /alive of `banyan backup run`.
//
// Threads   The main loop's.
// Failure   start() fails if the address cannot be used.
#pragma once

#include "base/backup_ages.h"
#include "http/server.h"

namespace banyan::backup {

struct Status {
  // Each is zero if there is none.
  UnixMs verified_base_time = 0, stored_until = 0;
  bool has_backup = false;  // this process has stored one, or continues one
  bool has_open_break = false;
  BackupAges report{};
  std::size_t waiting_bytes = 0;
  std::uint64_t snapshots = 0;
  std::vector<std::string> troubles{};
};

class StatusPages {
 public:
  StatusPages(Loop& loop, std::function<Status()> status);

  Result<> start(const Address& at);

 private:
  http::Response answer(const http::Request& request) const;

  Loop& loop_;
  const std::function<Status()> status_;
  http::Server server_;
  std::unique_ptr<Listener> listener_;
};

}  // namespace banyan::backup
