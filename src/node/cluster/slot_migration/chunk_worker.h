// ChunkWorker: converts the stream of a walk on the background thread, so that the node's own
// threads only write the stream.
//
// Threads   The main worker's; the work is done on the loop's background thread, chunk by chunk.
// Failure   The first error ends the work, and is reported in place of an output.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "node/node.h"
#include "node/storage/rdb_walk.h"

namespace banyan::node {

class ChunkWorker final : public RdbTarget {
 public:
  using Output = std::string;
  // Appends to `out` the result for a chunk.
  using Work = std::move_only_function<Result<>(Bytes chunk, bool is_last, Output& out)>;
  using OnOutput = std::move_only_function<void(Result<Output> out, bool is_last)>;

  ChunkWorker(Node& node, Work work, OnOutput on_output)
      : env_(node.env()),
        memory_(node.keyspace().snapshots().memory()),
        shared_(std::make_shared<Shared>(Shared{store::Charge(memory_)})),
        on_output_(std::move(on_output)) {
    shared_->work = std::move(work);
    shared_->owner = this;
  }
  ~ChunkWorker() { shared_->owner = nullptr; }

  void on_chunk(const Chunk& chunk) override { give(chunk, false); }
  void on_end() override { give(std::make_shared<const std::string>(), true); }
  void on_failure(const Error& error) override {
    env_.main_loop().offload([] {},  // behind the outputs that are under way
                             [shared = shared_, error] {
                               if (shared->owner != nullptr)
                                 shared->owner->on_output_(std::unexpected(error), true);
                             });
  }
  std::size_t bytes_behind() const override { return behind_; }

 private:
  struct Shared {
    store::Charge charge;  // what `work` holds
    Work work{};           // the background thread's, like `has_failed`
    bool has_failed = false;
    ChunkWorker* owner = nullptr;  // the loop's thread only
  };

  void give(const Chunk& chunk, bool is_last) {
    behind_ += chunk->size();
    struct Outcome {
      store::Charge charge;
      Result<Output> output;
    };
    const auto out = std::make_shared<Outcome>(Outcome{store::Charge(memory_), Output()});
    env_.main_loop().offload(
        [shared = shared_, chunk, is_last, out, &env = env_] {
          if (shared->has_failed) return;
          Result<> done;
          shared->charge.measure(env.thread_memory(),
                                 [&] { done = shared->work(*chunk, is_last, *out->output); });
          shared->charge.pass_to(out->charge, heap_bytes(*out->output));
          shared->has_failed = !done;
          if (!done) out->output = std::unexpected(done.error());
        },
        [shared = shared_, size = chunk->size(), is_last, out] {
          if (shared->owner == nullptr) return;
          shared->owner->behind_ -= size;
          shared->owner->on_output_(std::move(out->output), is_last);
        });
  }

  Env& env_;
  std::shared_ptr<store::TransferMemory> memory_;
  std::shared_ptr<Shared> shared_;
  OnOutput on_output_;
  std::size_t behind_ = 0;
};

}  // namespace banyan::node
