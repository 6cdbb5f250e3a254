#include "scripts/script_cache.h"

namespace banyan::scripts {

std::shared_ptr<const CachedScript> ScriptCache::find(Bytes digest) const {
  const std::lock_guard lock(mutex_);
  const auto found = scripts_.find(lower(digest));
  return found == scripts_.end() ? nullptr : found->second.script;
}

std::shared_ptr<const CachedScript> ScriptCache::add(Script script, bool is_kept) {
  const std::lock_guard lock(mutex_);
  Entry& entry = scripts_[script.digest];
  entry.is_kept |= is_kept;
  if (entry.script != nullptr) return entry.script;
  bytes_ += script.text.size();
  if (!is_kept) of_eval_.push_back(script.digest);
  entry.script = std::make_shared<const CachedScript>(std::move(script));
  return entry.script;
}

void ScriptCache::clear() {
  const std::lock_guard lock(mutex_);
  scripts_.clear();
  of_eval_.clear();
  bytes_ = 0;
  ++generation_;
}

// Half of them at once, since the workers then compile anew what they still use.
void ScriptCache::drop_old() {
  const std::lock_guard lock(mutex_);
  while (of_eval_.size() > kKeptMax / 2) {
    const auto found = scripts_.find(of_eval_.front());
    of_eval_.pop_front();
    if (found == scripts_.end() || found->second.is_kept) continue;
    if (found->second.script->was_used.exchange(false)) {
      of_eval_.push_back(found->first);
      continue;
    }
    bytes_ -= found->second.script->text.size();
    scripts_.erase(found);
    ++dropped_;
  }
  ++generation_;
}

bool ScriptCache::has_too_many() const {
  const std::lock_guard lock(mutex_);
  return of_eval_.size() > kKeptMax;
}

ScriptCache::Size ScriptCache::size() const {
  const std::lock_guard lock(mutex_);
  return {scripts_.size(), bytes_, dropped_};
}

}  // namespace banyan::scripts
