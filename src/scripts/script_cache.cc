#include "scripts/script_cache.h"

#include <algorithm>
#include <span>

namespace banyan::scripts {

std::shared_ptr<const CachedScript> ScriptCache::find(Bytes digest) const {
  const std::lock_guard lock(mutex_);
  const auto found = scripts_.find(lower(digest));
  return found == scripts_.end() ? nullptr : found->second.script;
}

std::shared_ptr<const CachedScript> ScriptCache::add(Script script, bool is_kept) {
  const std::lock_guard lock(mutex_);
  Entry& entry = scripts_[script.digest];
  if (entry.script == nullptr) {
    bytes_ += script.text.size();
    entry.script = std::make_shared<const CachedScript>(std::move(script));
    if (!is_kept) of_eval_.push_back(entry.script.get());
  } else if (is_kept && !entry.is_kept) {
    std::erase(of_eval_, entry.script.get());
  }
  entry.is_kept |= is_kept;
  entry.script->last_use = ++uses_;
  return entry.script;
}

void ScriptCache::clear() {
  const std::lock_guard lock(mutex_);
  for (const auto& [digest, entry] : scripts_) entry.script->is_dropped = true;
  scripts_.clear();
  of_eval_.clear();
  bytes_ = 0;
  ++generation_;
}

void ScriptCache::drop_old() {
  const std::lock_guard lock(mutex_);
  if (of_eval_.size() <= kKeptMax) return;
  std::ranges::nth_element(of_eval_, of_eval_.begin() + kKeptMax, std::greater(),
                           [](const CachedScript* script) { return script->last_use.load(); });
  for (const CachedScript* const script : std::span(of_eval_).subspan(kKeptMax)) {
    script->is_dropped = true;
    bytes_ -= script->text.size();
    scripts_.erase(scripts_.find(script->digest));
    ++dropped_;
  }
  of_eval_.resize(kKeptMax);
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
