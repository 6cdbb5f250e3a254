// SlotReceiver: collects the parts of a large slot that another site sends (slot_senders.h), and
// builds its keys in the background.
//
// Threads   The main worker's, inside the gate.
// Failure   See result().
#pragma once

#include "node/node.h"
#include "protocols/active/streamed_copy.h"

namespace banyan::node {

class SlotReceiver {
 public:
  explicit SlotReceiver(Node& node);
  ~SlotReceiver();  // frees what is left in the background
  SlotReceiver(const SlotReceiver&) = delete;
  SlotReceiver& operator=(const SlotReceiver&) = delete;

  void add(std::string part);
  bool has_last() const { return has_last_; }
  // None until all parts have been read, or one has failed.
  const std::optional<Result<>>& result() const { return shared_->result; }
  active::Copy& copy() { return shared_->reader.copy(); }  // requires a good result

 private:
  struct Shared {
    explicit Shared(Node& node);

    store::Charge charge;         // for the reader, which is freed after the copy has ended
    active::StreamedCopy reader;  // the background thread's until there is a result, as is `read`
    Result<> read;
    std::optional<Result<>> result;
  };

  Env& env_;
  Loop& loop_;
  std::shared_ptr<Shared> shared_;
  bool has_last_ = false;
};

}  // namespace banyan::node
