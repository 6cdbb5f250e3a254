#include "programs/proxy/core/meters.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>

namespace banyan::proxy {
namespace {

constexpr std::int64_t kSecond = 1'000'000'000;

std::int64_t ns_of(Instant now) { return std::chrono::nanoseconds(now.time_since_epoch()).count(); }

}  // namespace

Duration Meter::wait(Instant now) const {
  const std::int64_t excess = used_until_ns_.load(std::memory_order_relaxed) - ns_of(now) - kSecond;
  return excess < 0 ? Duration() : Duration(excess / 1000 + 1);
}

void Meter::add(Instant now, std::size_t amount) {
  const double cost = static_cast<double>(kSecond) / static_cast<double>(limit_.amount);
  const auto whole = static_cast<std::int64_t>(std::ceil(cost * static_cast<double>(amount)));
  std::int64_t before = used_until_ns_.load(std::memory_order_relaxed);
  while (!used_until_ns_.compare_exchange_weak(before, std::max(before, ns_of(now)) + whole,
                                               std::memory_order_relaxed)) {
  }
}

bool Meter::is_unused(Instant now) const {
  return used_until_ns_.load(std::memory_order_relaxed) <= ns_of(now);
}

std::string Meter::describe() const {
  const bool is_named = !limit_.name.empty();
  return fmt::format("{} is reached{}{}", limit_.text, is_named ? "" : " by ",
                     is_named ? "" : name_);
}

Meters::Meters(std::vector<Limit> limits, std::size_t clients_max)
    : limits_(std::move(limits)), clients_max_(static_cast<std::int64_t>(clients_max)) {
  for (const Limit& limit : limits_) {
    if (limit.subject != Limit::Subject::key) continue;
    auto found = std::ranges::find(by_prefix_, limit.name, &PrefixMeters::text);
    if (found == by_prefix_.end())
      found = by_prefix_.insert(found, {.text = limit.name, .meters = {}});
    found->meters.push_back(std::make_shared<Meter>(limit, limit.name));
  }
  std::ranges::sort(by_prefix_, std::ranges::greater(),
                    [](const PrefixMeters& each) { return each.text.size(); });
}

Meters::Found Meters::find(Limit::Subject subject, Bytes name, Instant now) {
  Found found;
  const std::lock_guard lock(mutex_);
  if (meters_.size() >= tidy_at_) {
    std::erase_if(meters_, [now](const auto& each) {
      return each.second.use_count() == 1 && each.second->is_unused(now);
    });
    tidy_at_ = std::max<std::size_t>(1024, meters_.size() * 2);
  }
  const auto is_named = [&](bool is_in_bytes) {
    return std::ranges::any_of(limits_, [&](const Limit& limit) {
      return limit.subject == subject && limit.is_in_bytes == is_in_bytes && limit.name == name;
    });
  };
  for (const Limit& limit : limits_) {
    if (limit.subject != subject) continue;
    if (limit.name != name && (!limit.name.empty() || is_named(limit.is_in_bytes))) continue;
    std::shared_ptr<Meter>& meter = meters_[{&limit, std::string(name)}];
    if (meter == nullptr) meter = std::make_shared<Meter>(limit, std::string(name));
    found.push_back(meter);
  }
  return found;
}

std::span<const std::shared_ptr<Meter>> Meters::find_for_key(Bytes key) const {
  for (const PrefixMeters& each : by_prefix_)
    if (key.starts_with(each.text)) return each.meters;
  return {};
}

bool Meters::admit_client() {
  if (clients_.fetch_add(1, std::memory_order_relaxed) < clients_max_ || clients_max_ == 0)
    return true;
  on_client_gone();
  return false;
}

void Meters::count_client() { clients_.fetch_add(1, std::memory_order_relaxed); }

void Meters::on_client_gone() { clients_.fetch_sub(1, std::memory_order_relaxed); }

}  // namespace banyan::proxy
