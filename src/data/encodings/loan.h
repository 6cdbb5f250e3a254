// Loan: copy-on-write between a big value and its *readers*. A reader is a read-only copy, with
// which a snapshot writes the old state of a value while the value goes on changing.
//
// How it works A reader points to the same blocks of memory as the value. Before the value changes
//              such a block, it makes a copy for itself and leaves the old one to the loan, as it
//              does with blocks that it would free. When the last reader ends, the blocks left to
//              the loan are freed, and the value owns the others alone again.
// Threads      begin(), is_on(), keep(): threads that may change the value, inside the gate. end():
//              alone on the node. free_kept(): any thread, once, after the last end().
#pragma once

#include <cstdlib>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "base/blob.h"
#include "data/encodings/allocation_class.h"

namespace banyan::encodings {

class Loan final : public BlobReaders, public std::enable_shared_from_this<Loan> {
 public:
  // For one more reader: of the loan that is on, or of a new one.
  static void begin(std::shared_ptr<Loan>& loan) {
    if (!is_on(loan)) loan = std::make_shared<Loan>();
    ++loan->readers_;
  }
  static bool is_on(const std::shared_ptr<Loan>& loan) { return loan != nullptr && loan->is_on(); }
  bool is_on() const { return readers_ != 0; }
  // True when that was the last reader.
  bool end() { return --readers_ == 0; }

  // `count` is called with the size of everything that is left to the loan, and is destroyed when
  // that has been freed. The function of the first reader stays.
  void count_with(std::move_only_function<void(std::size_t)> count) {
    if (!count_) count_ = std::move(count);
  }

  // The value gives up a block of malloc()'s.
  void keep(void* block, std::size_t bytes) {
    blocks_.push_back(block);
    if (count_) count_(allocation_class(bytes) + sizeof block);
  }
  // The same for what takes more to be freed.
  void keep_value(std::move_only_function<void()> free, std::size_t bytes) {
    values_.push_back(std::move(free));
    if (count_) count_(bytes);
  }
  void keep_blob(Blob* blob) override {
    keep_value([blob] { blob->drop(); }, allocation_class(sizeof(Blob) + blob->capacity));
  }
  void free_kept() {
    for (void* block : blocks_) std::free(block);
    std::deque<void*>().swap(blocks_);
    for (auto& free : values_) free();
    values_.clear();
    count_ = nullptr;
  }

 private:
  unsigned readers_ = 0;
  std::deque<void*> blocks_;  // a vector of a million would take long to grow
  std::vector<std::move_only_function<void()>> values_;
  std::move_only_function<void(std::size_t)> count_;
};

}  // namespace banyan::encodings
