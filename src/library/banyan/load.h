// Load: how Client::get_or_load() keeps what it has loaded.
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
// False when the loader has failed.
using Loader = std::function<bool(std::optional<std::string>&)>;
struct Loaded {
  std::optional<std::string> value;
  std::optional<Error> error;
};
BANYAN_API Loaded get_or_load(Core& core, std::string_view key, const LoadPlan& plan,
                              const Loader& loader);
BANYAN_API std::optional<Error> forget(Core& core, std::string_view key);

}  // namespace detail

// How get_or_load() keeps what it loads.
class Load {
 public:
  explicit Load(Interval ttl) { plan_.ttl = ttl.length(); }
  // So long after its time, a value is still given while one caller loads the next.
  Load& stale(Interval time) {
    plan_.stale = time.length();
    return *this;
  }
  // How long it is remembered that a key does not exist.
  Load& absent(Interval time) {
    plan_.absent = time.length();
    return *this;
  }
  // How long callers wait for another one's loader.
  Load& wait(Interval time) {
    plan_.wait = time.length();
    return *this;
  }
  // A Bloom filter of all keys that exist: others are not loaded. docs/client.md says how it is
  // filled.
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
