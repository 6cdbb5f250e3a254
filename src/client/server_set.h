// ServerSet: all servers that a Router has heard of, by address, and which of them have commands
// that are not written yet.
//
// Vocabulary   A *data server* is any server other than a Sentinel.
// Invariants   A Server is never removed, so pointers to it stay valid as long as the set exists.
//              A Server is in the list for flush() exactly while its `is_dirty` is set.
// Threads      Only the event loop's thread.
// Failure      None. Adding a server does not connect to it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/deployment.h"
#include "client/server.h"

namespace banyan::client {

class ServerSet;

// Flushes many Routers at a cost that depends only on how many of them have something to write.
class FlushList {
 public:
  void flush();

 private:
  friend class ServerSet;
  std::vector<ServerSet*> sets_;
};

class ServerSet {
 public:
  ServerSet(const Server::World& world, const Deployment& deployment)
      : world_(world), deployment_(deployment) {}
  ~ServerSet();
  ServerSet(const ServerSet&) = delete;
  ServerSet& operator=(const ServerSet&) = delete;

  // These two add the server if it is new.
  Server& data_server_at(const Address& address);
  Server& sentinel_at(const Address& address);

  // The result is sorted by address, so that it is the same in every run.
  std::vector<Server*> data_servers() const;
  // Returns whether every data server has answered its last login with an error.
  bool have_all_refused() const;

  // Notes that `server` has commands for the next flush().
  void mark_dirty(Server& server) {
    if (std::exchange(server.is_dirty, true)) return;
    dirty_.push_back(&server);
    if (list_ != nullptr && !std::exchange(is_listed_, true)) list_->sets_.push_back(this);
  }
  // `list` must outlive the set.
  void flush_with(FlushList& list) { list_ = &list; }
  void flush();

 private:
  friend class FlushList;

  const Server::World world_;
  const Deployment& deployment_;
  std::map<std::string, std::unique_ptr<Server>> servers_;
  std::vector<Server*> dirty_;
  FlushList* list_ = nullptr;
  bool is_listed_ = false;
};

}  // namespace banyan::client
