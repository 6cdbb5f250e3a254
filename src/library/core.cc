#include "library/core.h"

#include "library/cache.h"
#include "library/loads.h"

namespace banyan::v1::detail {

using library::count_forks;

Core::Parts::Parts(const Settings& settings)
    : engine(std::make_unique<library::Engine>(settings)) {}
Core::Parts::~Parts() = default;

Core::Core(const Settings& settings)
    : settings_(settings), forks_(count_forks()), parts_(new Parts(settings_)) {}

Core::~Core() {
  if (forks_ != count_forks()) return;
  Parts* const parts = parts_.load();
  const bool is_own_thread = parts->engine->is_background_thread() ||
                             (parts->listening && parts->listening->is_background_thread());
  if (is_own_thread)  // the last Future ended in a callback, and a thread cannot join itself
    std::thread([parts] { delete parts; }).detach();
  else
    delete parts;
}

void Core::begin_anew() {
  const std::lock_guard lock(renewal_);
  if (forks_ == count_forks()) return;
  parts_.store(new Parts(settings_), std::memory_order_release);
  forks_ = count_forks();
}

library::Engine& Core::listening_engine() {
  engine();
  Parts& parts = *parts_.load();
  const std::lock_guard lock(parts.mutex);
  if (parts.listening == nullptr) {
    parts.listening = std::make_unique<library::Engine>(settings_);
    const library::Engine::Lock inside = parts.listening->enter();
    parts.listening->begin_background();
  }
  return *parts.listening;
}

library::Cache& Core::cache() {
  library::Engine& with = engine();
  Parts& parts = *parts_.load();
  const std::lock_guard lock(parts.mutex);
  if (parts.cache == nullptr) {
    parts.cache = std::make_unique<library::Cache>(with, settings_);
    parts.cache_in_use = parts.cache.get();
  }
  return *parts.cache;
}

library::Loads& Core::loads() {
  engine();
  Parts& parts = *parts_.load();
  const std::lock_guard lock(parts.mutex);
  if (parts.loads == nullptr) parts.loads = std::make_unique<library::Loads>();
  return *parts.loads;
}

Made make_core(const Settings& settings) {
  std::string wrong = settings.error;
  if (wrong.empty() && settings.deployment.login.is_encrypted) {
    const banyan::Result<> configured =
        net::TlsContext().configure_client(settings.tls, settings.tls_name);
    if (!configured) wrong = configured.error().describe();
  }
  if (wrong.empty() && settings.deployment.finds_own_writes && settings.deployment.lag_max == 0us)
    wrong = "own_writes() requires a maximum lag; set it with the second argument of zone()";
  if (!wrong.empty()) return {nullptr, Error(Code::misuse, wrong, false)};
  library::watch_forks();
  return {std::make_shared<Core>(settings), std::nullopt};
}

}  // namespace banyan::v1::detail
