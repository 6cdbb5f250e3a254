// SlotReceiver: collects the parts of a large slot that another site sends (slot_senders.h), and
// builds its keys in the background.
//
// Threads   The main worker's thread, inside the gate.
// Failure   See result().
#pragma once

#include "node/clients/worker.h"
#include "node/node.h"
#include "protocols/active/copies/streamed_copy.h"

namespace banyan::node {

class SlotReceiver {
 public:
  explicit SlotReceiver(Node& node)
      : env_(node.env()),
        loop_(node.main_worker().loop()),
        memory_(node.keyspace().snapshots().memory()),
        shared_(
            std::make_shared<Shared>(memory_, node.main_worker().dispatcher().context().limits)) {}
  // Frees the remaining data in the background.
  ~SlotReceiver() {
    loop_.offload([shared = std::move(shared_)]() mutable { shared.reset(); }, [] {});
  }
  SlotReceiver(const SlotReceiver&) = delete;

  // A reply that arrives after the last part only shows that the other site is still alive.
  void add(std::string part) {
    if (has_last_) return;
    const bool is_last = has_last_ = !part.starts_with('\0');
    const auto outcome = std::make_shared<Result<>>();
    auto waiting = std::make_shared<store::Charge>(memory_, part.capacity());
    loop_.offload(
        [shared = shared_, waiting = std::move(waiting), part = std::move(part), is_last, outcome,
         &env = env_] {
          shared->charge.measure(env.thread_memory(), [&] {
            const Bytes content = Bytes(part).substr(part.empty() ? 0 : 1);
            if (shared->read) shared->read = shared->reader.add(content);
            if (shared->read && is_last) shared->read = shared->reader.finish();
          });
          *outcome = shared->read;
        },
        [weak = std::weak_ptr(shared_), is_last, outcome] {
          const std::shared_ptr<Shared> shared = weak.lock();
          if (shared != nullptr && (is_last || !*outcome)) shared->result = *outcome;
        });
  }
  bool has_last() const { return has_last_; }
  // Returns nullopt until all parts have been read or one of them has failed.
  const std::optional<Result<>>& result() const { return shared_->result; }
  active::Copy& copy() { return shared_->reader.copy(); }  // requires a successful result()

 private:
  struct Shared {
    Shared(const std::shared_ptr<store::TransferMemory>& memory,
           const values::EncodingLimits& limits)
        : charge(memory), reader(limits) {}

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
