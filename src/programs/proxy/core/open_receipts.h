// OpenReceipts: the blocking writes of one client that have ended in doubt. Each may have taken an
// element, which the server still has as a receipt (dispatch/receipts.h). The client gets that
// element when it sends the same command again.
//
// A command whose own timeout ends during an outage returns null instead of UNCERTAIN, because some
// job workers exit on any error.
//
// Vocabulary   The *fingerprint* is equal for commands that can be given each other's reply.
// Invariants   A server keeps only the latest receipt of each caller, so no other command uses the
//              caller of an open receipt. A receipt stays open until a server has answered its
//              command, or until kMax later ones are open.
// Threads      Only the worker's thread uses it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace banyan::proxy {

class OpenReceipts {
 public:
  struct Receipt {
    std::uint64_t fingerprint = 0;
    std::string caller = {};
    std::uint64_t number = 0;
  };

  const std::vector<Receipt>& all() const { return open_; }
  // Returns null if the command has no open receipt.
  const Receipt* find(std::uint64_t fingerprint) const {
    const auto found = std::ranges::find(open_, fingerprint, &Receipt::fingerprint);
    return found == open_.end() ? nullptr : &*found;
  }
  // Returns the caller for a new receipt. `name` must identify the client.
  std::string next_caller(const std::string& name) const {
    return ever_opened_ == 0 ? name : name + ':' + std::to_string(ever_opened_);
  }

  void open(Receipt receipt) {
    if (find(receipt.fingerprint) != nullptr) return;
    if (open_.size() == kMax) open_.erase(open_.begin());
    open_.push_back(std::move(receipt));
    ++ever_opened_;
  }
  void close(std::uint64_t fingerprint) {
    std::erase_if(open_, [&](const Receipt& each) { return each.fingerprint == fingerprint; });
  }

 private:
  static constexpr std::size_t kMax = 16;

  std::vector<Receipt> open_;
  std::uint64_t ever_opened_ = 0;
};

}  // namespace banyan::proxy
