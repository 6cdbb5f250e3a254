#include "protocols/replication/freshness.h"

#include <algorithm>

namespace banyan::replication {

void Freshness::on_sign(std::optional<UnixMs> mark, Instant now) {
  marked_at_ = mark;
  heard_at_ = mark ? std::nullopt : std::optional(now);
}

void Freshness::on_applied(Instant now) {
  if (heard_at_) heard_at_ = now;
}

void Freshness::on_link(const std::optional<Address>& primary, Link link) {
  if (primary != primary_) {
    primary_ = primary;
    copy_ = Copy::unproven;
  }
  if (link == Link::streams) copy_ = Copy::complete;
  if (link == Link::copies && copy_ == Copy::unproven) copy_ = Copy::awaited;
}

std::optional<Duration> Freshness::age(Instant now, UnixMs wall) const {
  if (heard_at_) return now - *heard_at_;
  if (!marked_at_ || *marked_at_ <= 0) return std::nullopt;
  return std::chrono::milliseconds(wall - std::min(*marked_at_, wall));
}

Instant Freshness::fresh_until(Duration age_max, Instant now, UnixMs wall) const {
  const std::optional<Duration> known = age(now, wall);
  return known && *known < age_max ? now + (age_max - *known) : Instant::min();
}

}  // namespace banyan::replication
