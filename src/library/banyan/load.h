// Load: the options of Client::get_or_load().
//
// Threads   A value.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <banyan/calls.h>

namespace banyan::v1 {

namespace detail {

struct LoadPlan {
  Duration ttl{0}, stale{0}, absent{30000}, wait{10000};
  std::string_view filter = {};
};
// Returns false if the loader has failed.
using Loader = std::function<bool(std::optional<std::string>&)>;
struct Loaded {
  std::optional<std::string> value;
  std::optional<Error> error;
};
BANYAN_API Loaded get_or_load(Core& core, std::string_view key, const LoadPlan& plan,
                              const Loader& loader);
BANYAN_API std::optional<Error> forget(Core& core, std::string_view key);

}  // namespace detail

// Determines how get_or_load() caches the values that it loads.
class Load {
 public:
  explicit Load(Interval ttl) { plan_.ttl = ttl.length(); }
  // For this long after its time to live, the old value is still returned while one caller loads
  // the new one.
  Load& stale(Interval time) {
    plan_.stale = time.length();
    return *this;
  }
  // How long the fact that a key does not exist is cached.
  Load& absent(Interval time) {
    plan_.absent = time.length();
    return *this;
  }
  // How long a caller waits for the loader of another caller.
  Load& wait(Interval time) {
    plan_.wait = time.length();
    return *this;
  }
  // Names a Bloom filter that contains all existing keys. The loader is not called for other keys.
  // docs/client/caching.md describes how to fill the filter.
  Load& filter(std::string_view key) {
    filter_ = key;
    return *this;
  }
  detail::LoadPlan plan() const {
    detail::LoadPlan plan = plan_;
    plan.filter = filter_;
    return plan;
  }

 private:
  detail::LoadPlan plan_;
  std::string filter_;
};

}  // namespace banyan::v1
