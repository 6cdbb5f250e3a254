// BackgroundReclaimer: frees large values, and the keys of whole databases, on the background
// thread of a worker's loop.
//
// Threads   free_later(): the worker's, or one that applies writes for it (ParallelWrites).
#pragma once

#include <memory>
#include <vector>

#include "base/env.h"
#include "commands/context.h"
#include "node/clients/metrics.h"

namespace banyan::node {

class BackgroundReclaimer final : public commands::Reclaimer {
 public:
  // Both must outlive the work given to them.
  BackgroundReclaimer(Env& env, Loop& loop, Metrics& metrics)
      : env_(env), loop_(loop), metrics_(metrics) {}

  void free_later(store::Entry* entry) override {
    run({.keys = 1, .bytes = entry->memory_bytes(kSamples)},
        [entry] { store::Entry::destroy(entry); });
  }
  // Their memory is returned to the kernel at once.
  void free_later(std::vector<std::shared_ptr<store::TableSet>> tables,
                  std::uint64_t keys) override {
    Amount amount{.keys = keys};
    for (const auto& set : tables) amount.bytes += set->estimated_bytes();
    run(amount, [&env = env_, tables = std::move(tables)]() mutable {
      tables.clear();
      env.return_free_memory();
    });
  }

 private:
  static constexpr std::size_t kSamples = 5;
  struct Amount {
    std::uint64_t keys = 0;
    std::size_t bytes = 0;
  };

  template <class Free>
  void run(const Amount& amount, Free free) {
    const auto bytes = static_cast<std::int64_t>(amount.bytes);
    metrics_.keys_to_free += amount.keys;
    metrics_.bytes_to_free += bytes;
    auto work = [&metrics = metrics_, bytes, free = std::move(free)]() mutable {
      free();
      metrics.bytes_to_free -= bytes;
    };
    loop_.offload(std::move(work), [&metrics = metrics_, keys = amount.keys] {
      metrics.keys_to_free -= keys;
      metrics.keys_freed += keys;
    });
  }

  Env& env_;
  Loop& loop_;
  Metrics& metrics_;
};

}  // namespace banyan::node
