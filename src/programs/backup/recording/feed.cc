#include "programs/backup/recording/feed.h"

namespace banyan::backup {

Feed::Feed(Loop& loop, const client::Login& login, std::optional<changes::StreamPosition> from,
           Listener listener)
    : loop_(loop),
      listener_(std::move(listener)),
      follower_(loop, *this,
                {.user = login.user,
                 .password = login.password,
                 .is_encrypted = login.is_encrypted,
                 .keeps_everything = true},
                std::move(from)) {}

bool Feed::stays_with_replica(const Lookout& lookout) {
  constexpr Duration kStallMax = 2s;
  if (follower_.is_awaiting_snapshot() || follower_.is_copying() ||
      std::exchange(last_offset_, follower_.offset()) != follower_.offset())
    advanced_at_ = loop_.now();
  const bool has_caught_up = follower_.is_streaming() && lookout.sighting() &&
                             follower_.offset() >= lookout.sighting()->position.offset;
  return trouble_.empty() && follower_.failed_snapshots() == 0 && !has_caught_up &&
         loop_.now() - advanced_at_ < kStallMax;
}

void Feed::tick(const Address& primary, const Lookout& lookout) {
  if (!has_started() && !follower_.position() && lookout.replica()) {
    is_with_replica_ = true;
    advanced_at_ = loop_.now();
    follower_.follow(*lookout.replica());
  }
  if (is_with_replica_ && !stays_with_replica(lookout)) {
    is_with_replica_ = false;
    trouble_.clear();
  }
  if (!is_with_replica_) follower_.follow(primary);
  follower_.tick();
  if (follower_.is_streaming() || follower_.is_copying()) trouble_.clear();
  if (upload_ != nullptr && !follower_.is_copying() && !follower_.position()) upload_.reset();
}

void Feed::advance(const std::function<bool()>& has_room) {
  follower_.pause(follower_.is_copying() && upload_ != nullptr && upload_->is_full());
  if (follower_.is_streaming()) follower_.advance(INT64_MAX, has_room);
}

void Feed::on_snapshot_begin() {
  upload_ = listener_.on_snapshot_begin();
  upload_->base()->server = follower_.primary()->to_string();
}

void Feed::on_snapshot_end(const changes::StreamPosition& at) {
  upload_->base()->offset = at.at.offset;
  upload_->finish();
  listener_.on_snapshot_end(at);
}

void Feed::on_log_line(const LogLine& line) {
  if (line.level == LogLevel::warning || line.text.contains("unable to PSYNC"))
    trouble_ = line.text;
}

}  // namespace banyan::backup
