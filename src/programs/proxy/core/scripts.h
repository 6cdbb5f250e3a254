// Scripts: the texts of the scripts that clients have sent. The proxy needs them for a server that
// lacks a script after a restart or a failover, or because it was loaded on another server.
//
// Invariants   At most 16 MiB are kept. The oldest scripts are dropped first.
// Threads      It does not use threads.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "base/bytes.h"
#include "client/request.h"

namespace banyan::proxy {

using SharedScript = std::shared_ptr<const client::Script>;

std::string digest_of(Bytes script);

class Scripts {
 public:
  static constexpr std::size_t kBytesMax = 16UL * 1024 * 1024;

  // Returns false if the script is already known or is too large.
  bool remember(Bytes text);
  void forget();
  // Returns null for an unknown digest.
  SharedScript find(Bytes digest) const;
  // count_ever() returns how many scripts have ever been remembered. since() returns those after
  // the first `count` that are still known.
  std::uint64_t count_ever() const { return count_ever_; }
  std::vector<Bytes> since(std::uint64_t count) const;

 private:
  std::unordered_map<std::string, SharedScript> texts_;
  std::unordered_set<std::size_t> hashes_;  // of the texts; faster to compute than digests
  std::deque<std::string> digests_;         // the oldest first
  std::size_t bytes_ = 0;
  std::uint64_t count_ever_ = 0;
};

}  // namespace banyan::proxy
