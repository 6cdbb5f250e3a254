#include "sim/worlds/cluster/cluster_redis_gossip.h"

#include <algorithm>
#include <vector>

#include "base/rng.h"

namespace banyan::sim {
namespace {

constexpr std::size_t kHeaderBytes = 2256, kEntryBytes = 104;
constexpr int kTicksPerSecond = 10, kDrawn = 5;

class RedisGossip {
 public:
  RedisGossip(std::size_t nodes, int patience)
      : size_(nodes), patience_(patience), heard_(nodes * nodes) {
    for (int& tick : heard_) tick = -static_cast<int>(rng_.below(std::size_t(patience)));
  }

  // A ping and its answer arrive within the tick.
  void tick() {
    ++now_;
    for (std::size_t node = 0; node < size_; ++node) {
      if ((now_ + static_cast<int>(node)) % kTicksPerSecond == 0) ping(node, draw_oldest(node));
      for (std::size_t other = 0; other < size_; ++other)
        if (now_ - heard(node, other) > patience_) ping(node, other);
    }
  }
  std::size_t messages() const { return messages_; }
  std::size_t entries() const { return std::max<std::size_t>(3, size_ / 10); }

 private:
  // The tick when `node` had the last news of `of`.
  int& heard(std::size_t node, std::size_t of) { return heard_[node * size_ + of]; }

  std::size_t draw_oldest(std::size_t node) {
    std::size_t oldest = rng_.below(size_);
    for (int i = 1; i < kDrawn; ++i) {
      const std::size_t drawn = rng_.below(size_);
      if (heard(node, drawn) < heard(node, oldest)) oldest = drawn;
    }
    return oldest;
  }

  void ping(std::size_t from, std::size_t to) {
    if (from != to) {
      tell(from, to);
      tell(to, from);
    }
    heard(from, to) = now_;
  }

  void tell(std::size_t from, std::size_t to) {
    ++messages_;
    for (std::size_t i = 0; i < entries(); ++i) {
      const std::size_t about = rng_.below(size_);
      const int second = heard(from, about) / kTicksPerSecond * kTicksPerSecond;
      heard(to, about) = std::max(heard(to, about), second);
    }
  }

  const std::size_t size_;
  const int patience_;
  std::vector<int> heard_;
  Rng rng_{1};
  int now_ = 0;
  std::size_t messages_ = 0;
};

}  // namespace

double redis_gossip_rate(std::size_t nodes, Duration node_timeout) {
  const auto patience = static_cast<int>(node_timeout / 2 / 100ms);
  RedisGossip gossip(nodes, patience);
  const int length = 4 * patience;  // the first pings come in waves
  for (int i = 0; i < length; ++i) gossip.tick();
  const std::size_t before = gossip.messages();
  for (int i = 0; i < length; ++i) gossip.tick();
  const double seconds = static_cast<double>(length) / kTicksPerSecond;
  return static_cast<double>(gossip.messages() - before) / seconds / static_cast<double>(nodes) *
         static_cast<double>(kHeaderBytes + kEntryBytes * gossip.entries());
}

}  // namespace banyan::sim
