#include "programs/proxy/links/topologies.h"

#include <algorithm>

namespace banyan::proxy {
namespace {

// The result is a single line.
std::string key_of(const client::Deployment& servers) {
  std::string key = servers.is_cluster ? "cluster" : std::to_string(servers.slots);
  for (const client::Origin& origin : servers.origins) {
    key += ';' + origin.sentinel_group;
    for (const Address& address : origin.servers) key += ' ' + address.to_string();
  }
  std::ranges::replace(key, '\n', ' ');
  return key;
}

}  // namespace

void Topologies::update(const client::Deployment& servers, const topology::KnownTopology& newer) {
  const std::string key = key_of(servers);
  const std::scoped_lock lock(mutex_);
  known_[key].update(newer);
}

topology::KnownTopology Topologies::find(const client::Deployment& servers) const {
  const std::string key = key_of(servers);
  const std::scoped_lock lock(mutex_);
  const auto found = known_.find(key);
  return found == known_.end() ? topology::KnownTopology() : found->second;
}

std::vector<std::string> Topologies::pack() const {
  std::vector<std::string> texts;
  const std::scoped_lock lock(mutex_);
  for (const auto& [key, known] : known_) texts.push_back(key + '\n' + encode(known));
  return texts;
}

void Topologies::adopt(Bytes text) {
  const std::size_t end = text.find('\n');
  if (end == Bytes::npos) return;
  const std::scoped_lock lock(mutex_);
  known_[std::string(text.substr(0, end))] = topology::decode_topology(text.substr(end + 1));
}

}  // namespace banyan::proxy
