// EntryReader: an entry as it is now, to be read while the entry changes, moves or goes: a big
// value is not copied, but shares its memory (data/encodings/loan.h).
//
// Without a reader, a client that changes a big value during a snapshot would have to wait until
// the whole value has been saved or copied.
//
// Threads   Made under the lock of the entry's partition, read and destroyed by any thread. end():
//           alone on the node, before it is destroyed.
#pragma once

#include <optional>
#include <utility>

#include "data/encodings/loan.h"
#include "data/store/entry.h"
#include "data/store/transfer_memory.h"
#include "data/values/collection.h"

namespace banyan::store {

class EntryReader {
 public:
  explicit EntryReader(Entry& entry) : copy_(Entry::make_reader(entry, loan_)) {}
  EntryReader(EntryReader&& other) noexcept
      : copied_(std::move(other.copied_)),
        loan_(std::move(other.loan_)),
        copy_(std::exchange(other.copy_, nullptr)),
        frees_(std::exchange(other.frees_, false)) {}
  EntryReader& operator=(EntryReader&&) = delete;
  ~EntryReader() {
    if (copy_ != nullptr) Entry::destroy(copy_);
    if (frees_) loan_->free_kept();
  }

  const Entry& entry() const { return *copy_; }
  void end() {
    frees_ = loan_ != nullptr && loan_->end();
    copy_->end_reading(frees_);
  }
  // Charges the memory that only readers need. Called where the reader was made.
  void charge_to(const std::shared_ptr<TransferMemory>& memory) {
    constexpr std::size_t kSharingBytes = 1536;  // about what a loan and its reader take
    copied_.emplace(memory, loan_ == nullptr ? copy_->memory_bytes() : kSharingBytes);
    if (loan_ == nullptr) return;
    loan_->count_with([charge = Charge(memory)](std::size_t bytes) mutable {
      charge.add(static_cast<std::int64_t>(bytes));
    });
  }

 private:
  std::optional<Charge> copied_;
  std::shared_ptr<encodings::Loan> loan_;  // null: everything was copied
  Entry* copy_;
  bool frees_ = false;  // it was the last reader
};

// Whether that takes less time than to write the entry.
inline bool is_worth_a_reader(const Entry& entry) {
  constexpr std::size_t kBytesMin = 64UL * 1024;
  constexpr std::size_t kSamples = 4;
  return entry.memory_bytes(kSamples) >= kBytesMin;
}

}  // namespace banyan::store
