// Core: the shared state of a Client, which consists of its settings and its connections.
//
// How it works  A forked process must not use the connections of its parent, or locks that a thread
//               of the parent may have held. It therefore gets an Engine of its own, and never
//               touches the old one again. See forks.h.
// Threads       Any.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>

#include "library/engine.h"
#include "library/forks.h"
#include "library/settings.h"

namespace banyan::library {
class Cache;
class Loads;
}  // namespace banyan::library

namespace banyan::v1::detail {

class Core : public std::enable_shared_from_this<Core> {
 public:
  explicit Core(const Settings& settings);
  ~Core();
  Core(const Core&) = delete;
  Core& operator=(const Core&) = delete;

  const Settings& settings() const { return settings_; }
  library::Engine& engine() {
    if (forks_.load(std::memory_order_acquire) != library::count_forks()) begin_anew();
    return *parts_.load(std::memory_order_acquire)->engine;
  }
  // A separate Engine for subscriptions with callbacks. Their thread leads all the time, which
  // would slow down ordinary calls.
  library::Engine& listening_engine();
  library::Cache& cache();
  // Returns null until cache() has been called.
  library::Cache* find_cache() {
    return parts_.load()->cache_in_use.load(std::memory_order_acquire);
  }
  library::Loads& loads();

  client::CallOptions options(const How& how) const {
    return {.timeout =
                how.within.count() > 0 ? banyan::Duration(bounded(how.within)) : settings_.timeout,
            .from = static_cast<client::ReadFrom>(how.from)};
  }

 private:
  struct Parts {
    explicit Parts(const Settings& settings);
    ~Parts();
    std::unique_ptr<library::Engine> engine, listening;
    std::unique_ptr<library::Cache> cache;
    std::unique_ptr<library::Loads> loads;
    std::atomic<library::Cache*> cache_in_use = nullptr;
    std::mutex mutex;  // protects the members that are created on demand
  };

  void begin_anew();

  const Settings settings_;
  std::atomic<unsigned> forks_;
  std::atomic<Parts*> parts_;
  std::mutex renewal_;
};

}  // namespace banyan::v1::detail
