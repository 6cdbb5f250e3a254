// Scripts: the texts of scripts that clients have sent, so that a server that lacks one can get it:
// after a restart, a failover, or because another server was told.
//
// Invariants   At most 16 MiB; the oldest go first.
// Threads      None.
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

  // False: it is known, or too large.
  bool remember(Bytes text);
  void forget();
  // By its digest; null: not known.
  SharedScript find(Bytes digest) const;
  // How many have ever been remembered, and those still known that came after the first `count`.
  std::uint64_t count_ever() const { return count_ever_; }
  std::vector<Bytes> since(std::uint64_t count) const;

 private:
  std::unordered_map<std::string, SharedScript> texts_;
  std::unordered_set<std::size_t> hashes_;  // of the texts: a digest takes longer
  std::deque<std::string> digests_;         // the oldest first
  std::size_t bytes_ = 0;
  std::uint64_t count_ever_ = 0;
};

}  // namespace banyan::proxy
