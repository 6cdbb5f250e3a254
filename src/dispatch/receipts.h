// Receipts: the replies of blocking commands that took something, kept for callers who may not have
// received them (CLIENT RECEIPT). A caller that repeats such a command after a lost connection or a
// failover gets the same element again, instead of losing it.
//
// Vocabulary   An *owner* is a user together with the name that a caller has chosen. A *ticket* is
//              an owner and the number of one of its commands. An owner has one command under way
//              at a time, so only its latest receipt is kept.
// Invariants   A receipt is in the same entry of the log as the change that it reports, so a node
//              that follows the log has both or neither. The receipts of a node never take more
//              than kBytesMax; the oldest go first.
// Threads      Any. The attempts of one ticket name the same keys, whose locks put them in order.
// Failure      Without a receipt, the repeated command simply runs again.
#pragma once

#include <atomic>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>

#include "base/time.h"
#include "resp/receipt_note.h"

namespace banyan::dispatch {

struct ReceiptTicket {
  std::string owner;
  std::uint64_t number = 0;

  auto operator<=>(const ReceiptTicket&) const = default;
};

class Receipts {
 public:
  static constexpr std::size_t kBytesMax = 16UL * 1024 * 1024;
  static constexpr std::size_t kReplyBytesMax = kBytesMax / 4;
  static constexpr Duration kLifetime = 300s;

  std::optional<std::string> find(const ReceiptTicket& ticket) const;
  // Returns false if the reply is too large, or if the owner has a receipt with a higher number.
  bool keep(const resp::ReceiptNote& note, Instant now);
  void expire(Instant now);
  // Forgets all receipts. A full synchronisation calls this, because the new data may still contain
  // the elements that the receipts report as taken.
  void clear();
  std::size_t memory_bytes() const { return bytes_.load(std::memory_order_relaxed); }

 private:
  struct Receipt {
    std::string owner;
    std::uint64_t number;
    std::string reply;
    Instant kept_at;

    std::size_t memory_bytes() const;
  };
  using Place = std::list<Receipt>::iterator;
  void drop(Place place);

  mutable std::mutex mutex_;
  std::list<Receipt> by_age_;                  // the oldest first
  std::unordered_map<Bytes, Place> by_owner_;  // the keys are views of the receipts
  std::atomic<std::size_t> bytes_ = 0;
};

}  // namespace banyan::dispatch
