#include "client/server_set.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::client {
namespace {

// A Sentinel has another login than a data server, so the two never share an entry.
constexpr const char* kSentinelPrefix = "sentinel ";

}  // namespace

void FlushList::flush() {
  for (ServerSet* set : sets_) {
    set->is_listed_ = false;
    set->flush();
  }
  sets_.clear();
}

ServerSet::~ServerSet() {
  if (is_listed_) std::erase(list_->sets_, this);
}

Server& ServerSet::data_server_at(const Address& address) {
  std::unique_ptr<Server>& server = servers_[address.to_string()];
  if (server == nullptr) {
    std::vector<Words> more = deployment_.tracking;
    if (!deployment_.durability.empty()) more.push_back(deployment_.durability);
    // READWRITE gives the link a greeting to wait for, so that no request has been sent yet if the
    // node dies while the connection is being opened. See Link::set_mode().
    if (deployment_.is_cluster) more.push_back({"READWRITE"});
    server = std::make_unique<Server>(world_, address, deployment_.login, std::move(more));
  }
  return *server;
}

Server& ServerSet::sentinel_at(const Address& address) {
  std::unique_ptr<Server>& server = servers_[kSentinelPrefix + address.to_string()];
  if (server == nullptr)
    server =
        std::make_unique<Server>(world_, address, deployment_.sentinel_login, std::vector<Words>{});
  server->is_sentinel = true;
  return *server;
}

std::vector<Server*> ServerSet::data_servers() const {
  std::vector<Server*> found;
  for (const auto& [name, server] : servers_)
    if (!name.starts_with(kSentinelPrefix)) found.push_back(server.get());
  return found;
}

bool ServerSet::have_all_refused() const {
  return std::ranges::all_of(data_servers(), &Server::has_refused);
}

void ServerSet::flush() {
  for (std::size_t i = 0; i < dirty_.size(); ++i) {
    DCHECK(dirty_[i]->is_dirty);
    dirty_[i]->flush();
  }
  dirty_.clear();
}

}  // namespace banyan::client
