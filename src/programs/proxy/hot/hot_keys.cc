#include "programs/proxy/hot/hot_keys.h"

#include <algorithm>

#include "client/facts/command_facts.h"

namespace banyan::proxy {

void HotKeys::sample(std::span<const Bytes> words, Instant now) {
  until_next_ = static_cast<std::uint32_t>(rng_.between(1, 2 * kDistance - 1));
  const client::CommandFacts* const facts = client::find_command(words);
  if (facts == nullptr) return;
  keys_.clear();
  find_keys(*facts, words, keys_);
  for (const std::size_t key : keys_) {
    if (samples_.size() < kSamplesMax) samples_.emplace_back();
    Sample& sample = samples_[next_];
    sample.key = words[key].substr(0, kKeyBytesMax);
    sample.when = now;
    next_ = (next_ + 1) % kSamplesMax;
  }
}

HotKeys::Rates HotKeys::rates(Instant now) const {
  Rates rates;
  Duration length = kWindow;
  if (samples_.size() == kSamplesMax)
    length = std::clamp(now - samples_[next_].when, Duration(1ms), kWindow);
  for (const Sample& sample : samples_)
    if (now - sample.when <= length)
      rates[sample.key] += kDistance / std::chrono::duration<double>(length).count();
  return rates;
}

}  // namespace banyan::proxy
