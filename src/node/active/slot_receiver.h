// SlotReceiver: collects the parts of a large slot that another site sends (slot_senders.h), and
// builds its keys in the background.
//
// Threads   The main worker's thread, inside the gate.
// Failure   See result().
#pragma once

#include "node/node.h"
#include "protocols/active/copies/streamed_copy.h"

namespace banyan::node {

class SlotReceiver {
 public:
  explicit SlotReceiver(Node& node);
  ~SlotReceiver();  // frees the remaining data in the background
  SlotReceiver(const SlotReceiver&) = delete;
  SlotReceiver& operator=(const SlotReceiver&) = delete;

  void add(std::string part);
  bool has_last() const { return has_last_; }
  // Returns nullopt until all parts have been read or one of them has failed.
  const std::optional<Result<>>& result() const { return shared_->result; }
  active::Copy& copy() { return shared_->reader.copy(); }  // requires a successful result()

 private:
  struct Shared {
    explicit Shared(Node& node);

    // Accounts for the memory of the reader, which is freed after the copy has ended.
    store::Charge charge;
    // The background thread owns `reader` and `read` until there is a result.
    active::StreamedCopy reader;
    Result<> read;
    std::optional<Result<>> result;
  };

  Env& env_;
  Loop& loop_;
  const std::shared_ptr<store::TransferMemory> memory_;
  std::shared_ptr<Shared> shared_;
  bool has_last_ = false;
};

}  // namespace banyan::node
