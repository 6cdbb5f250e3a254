// Collects one value from each worker.
//
// Threads   `ask` runs on each worker's thread, and `on_answers` on the thread of the calling
//           worker.
#pragma once

#include <utility>
#include <vector>

#include "programs/proxy/core/worker_context.h"

namespace banyan::proxy {

// The answers are in the order of Common::workers.
template <class T, class Ask, class OnAnswers>
void ask_workers(WorkerContext& asking, Ask ask, OnAnswers on_answers) {
  const auto& workers = asking.common().workers;
  const auto answers = std::make_shared<std::vector<T>>(workers.size());
  asking.ask_all(
      [&workers, answers, ask = std::move(ask)](WorkerContext& worker) {
        for (std::size_t i = 0; i < workers.size(); ++i)
          if (workers[i] == &worker) (*answers)[i] = ask(worker);
        return std::string();
      },
      [answers, on_answers = std::move(on_answers)](std::span<const std::string>) mutable {
        on_answers(std::move(*answers));
      });
}

}  // namespace banyan::proxy
