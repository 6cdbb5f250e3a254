#include "programs/proxy/core/guard.h"

#include <fmt/core.h>

#include <algorithm>

namespace banyan::proxy {

void Guard::set_address(Bytes host, Instant now) {
  of_address_ = meters_.find(Limit::Subject::address, host.empty() ? "unix" : host, now);
}

void Guard::set_user_name(Bytes name, Instant now) {
  of_user_ = meters_.find(Limit::Subject::user, name, now);
}

std::string Guard::check(std::span<const Bytes> words, const client::CommandFacts* facts,
                         std::size_t bytes, Instant now) {
  key_meter_ = nullptr;
  if (user_ != nullptr)
    if (std::string denial = find_denial(*user_, user_file_->registry(), words); !denial.empty())
      return denial;
  // The limits do not apply to commands that log in or end a transaction.
  if (facts != nullptr && facts->changes_connection && facts->name != "himport|set") return {};
  all_.clear();
  for (const Meters::Found* const found : {&of_address_, &of_user_})
    for (const auto& meter : *found) all_.push_back(meter.get());
  if (facts != nullptr && meters_.has_for_keys()) find_key_meters(words, *facts);
  for (const Meter* const meter : all_)
    if (const Duration wait = meter->wait(now); wait > 0us)
      return fmt::format("LIMIT {}; try again in {} ms", meter->describe(),
                         std::chrono::ceil<std::chrono::milliseconds>(wait).count());
  for (Meter* const meter : all_) meter->add(now, meter->is_in_bytes() ? bytes : 1);
  return {};
}

// A request for several keys counts once for each prefix. Its reply counts toward the byte limit of
// the first key that has one.
void Guard::find_key_meters(std::span<const Bytes> words, const client::CommandFacts& facts) {
  keys_.clear();
  find_keys(facts, words, keys_);
  const std::size_t others = all_.size();
  for (const std::size_t key : keys_)
    for (const auto& meter : meters_.find_for_key(words[key])) {
      if (std::ranges::find(all_.begin() + static_cast<std::ptrdiff_t>(others), all_.end(),
                            meter.get()) != all_.end())
        continue;
      all_.push_back(meter.get());
      if (meter->is_in_bytes() && key_meter_ == nullptr) key_meter_ = meter.get();
    }
}

bool Guard::allows_reply(std::size_t bytes, Meter* key_meter, Instant now) {
  for (const Meters::Found* const found : {&of_address_, &of_user_})
    for (const auto& meter : *found)
      if (meter->is_in_bytes()) meter->add(now, bytes);
  if (key_meter != nullptr) key_meter->add(now, bytes);
  return operation_.reply_max == 0 || bytes <= operation_.reply_max;
}

}  // namespace banyan::proxy
