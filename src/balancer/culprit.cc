#include "balancer/culprit.h"

#include <map>

#include "json/reader.h"
#include "topology/placement.h"

namespace banyan::balancer {
namespace {

constexpr std::chrono::seconds kHotKeysTime = 2s;
constexpr const char* kKeysMeasured = "256";
constexpr const char* kHotKeysListed = "32";

std::optional<std::string> tag_of(Bytes key) {
  const std::size_t open = key.find('{'), close = key.find('}', open);
  if (open == Bytes::npos || close == Bytes::npos || close == open + 1) return std::nullopt;
  return std::string(key.substr(open + 1, close - open - 1));
}

}  // namespace

std::vector<operations::Order> Culprit::questions(Instant now) const {
  const std::string slot = std::to_string(slot_);
  std::vector<operations::Order> orders;
  const auto ask = [&](client::Words words) { orders.push_back({primary_, std::move(words)}); };
  if (stage_ == Stage::ended) return orders;
  if (measure_ == Measure::memory) {
    if (stage_ == Stage::fresh) ask({"CLUSTER", "GETKEYSINSLOT", slot, kKeysMeasured});
    for (const std::string& key : listed_) ask({"MEMORY", "USAGE", key});
  } else if (stage_ == Stage::fresh) {
    ask({"HOTKEYS", "START", "METRICS", "1", measure_ == Measure::processor ? "CPU" : "NET",
         "COUNT", kHotKeysListed, "DURATION", std::to_string(kHotKeysTime.count()), "SLOTS", "1",
         slot});
  } else if (now - begun_ >= kHotKeysTime) {
    ask({"HOTKEYS", "GET"});
  }
  return orders;
}

// If somebody else's session of HOTKEYS is running, that one is read.
void Culprit::on_replies(std::span<const resp::Value> replies, Instant now) {
  if (stage_ == Stage::fresh) {
    for (const resp::Value& key : replies.front().items) listed_.push_back(key.text);
    stage_ = measure_ == Measure::memory && listed_.empty() ? Stage::ended : Stage::begun;
    begun_ = now;
    return;
  }
  Weights weights;
  if (measure_ == Measure::memory) {
    for (std::size_t i = 0; i < listed_.size(); ++i)
      weights.emplace_back(listed_[i], replies[i].integer);
  } else if (!replies.front().items.empty()) {
    const Bytes field = measure_ == Measure::processor ? "by-cpu-time-us" : "by-net-bytes";
    const std::vector<resp::Value>& pairs = json::member(replies.front().items[0], field).items;
    for (std::size_t i = 0; i + 1 < pairs.size(); i += 2)
      if (std::cmp_equal(topology::cluster_slot(pairs[i].text), slot_))
        weights.emplace_back(pairs[i].text, pairs[i + 1].integer);
  }
  conclude(weights);
}

// The culprit has more than half of the weight.
void Culprit::conclude(const Weights& weights) {
  stage_ = Stage::ended;
  listed_.clear();
  double whole = 0;
  std::map<std::string, double> by_tag;
  for (const auto& [key, weight] : weights) {
    whole += weight;
    if (const std::optional<std::string> tag = tag_of(key)) by_tag[*tag] += weight;
  }
  for (const auto& [key, weight] : weights)
    if (2 * weight > whole) return void(key_ = key);
  for (const auto& [tag, weight] : by_tag)
    if (2 * weight > whole) tag_ = tag;
}

}  // namespace banyan::balancer
