#include "changes/value_queue.h"

#include <algorithm>
#include <set>

#include "changes/output.h"

namespace banyan::changes {
namespace {

constexpr std::size_t kPieceBytes = 512UL * 1024, kPieceMax = 256, kReadBytesMax = 32UL << 20U;
constexpr Duration kReadingTimeout = 30s;
// After reading large values, the queue pauses for this many times the duration of the read, to
// limit the load on the source.
constexpr int kRestFactor = 4;

bool is_redirection(Bytes error) {
  return error.starts_with("MOVED") || error.starts_with("ASK") || error.starts_with("TRYAGAIN");
}

std::size_t size_of(const ReadValue& value) {
  return sizeof value + value.wanted.key.key.size() + value.held.dump.size();
}

}  // namespace

ValueQueue::ValueQueue(Loop& loop, const client::Login& login, const UnsureKeys& unsure,
                       ValueReading::Mode mode, Listener listener)
    : loop_(loop),
      unsure_(unsure),
      mode_(mode),
      listener_(std::move(listener)),
      line_(loop, login, kReadingTimeout) {}

void ValueQueue::go_on(const Address& primary) {
  if (is_reading() || loop_.now() < next_at_ || read_bytes_ > kReadBytesMax) return;
  std::vector<WantedKey> keys;
  keys.reserve(std::min(piece_, waiting_.size()));  // `named` holds views of the keys
  std::set<std::pair<KeyView, WantedKey::Use>> named;
  for (; !waiting_.empty() && keys.size() < piece_; waiting_.pop_front()) {
    if (unsure_.is_replaced(waiting_.front())) continue;
    const WantedKey& added = keys.emplace_back(std::move(waiting_.front()));
    if (mode_.is_exact && !named.emplace(view_of(added.key), added.use).second) keys.pop_back();
  }
  if (keys.empty()) return trouble_.clear();
  reading_count_ = keys.size();
  reading_.emplace(std::move(keys), mode_);
  asked_at_ = loop_.now();
  line_.ask(primary, reading_->questions(), [this](Result<Replies> replies) {
    on_replies(std::move(replies));
    listener_.on_step();
  });
}

void ValueQueue::wait_first(std::vector<WantedKey> keys) {
  waiting_.insert(waiting_.begin(), std::make_move_iterator(keys.begin()),
                  std::make_move_iterator(keys.end()));
}

void ValueQueue::on_replies(Result<Replies> replies) {
  ValueReading reading = *std::exchange(reading_, std::nullopt);
  reading_count_ = 0;
  trouble_ = replies ? "" : replies.error().describe();
  std::vector<WantedKey> again;
  if (replies) {
    const std::size_t before = read_bytes_;
    const ValueReading::Mode had = mode_;
    std::vector<ReadValue> values = reading.take(*replies);
    for (const ReadValue& value : values)
      if (value.error.text.starts_with("ERR unknown") && value.error.text.contains("PEXPIRETIME"))
        mode_.has_expire_time = false;
    for (ReadValue& value : values) {
      if (had.has_expire_time == mode_.has_expire_time) {
        take(std::move(value), had.has_transactions, again);
      } else {
        again.push_back(std::move(value.wanted));
      }
    }
    // The reply counts towards the source's memory limit, so the next request is sized to keep it
    // small. The size grows gradually, because a few small values say little about the next ones.
    const std::size_t bytes = read_bytes_ - before + 1;
    piece_ = std::clamp(values.size() * kPieceBytes / bytes, 1UL,
                        std::clamp(2 * values.size(), kFirstPiece, kPieceMax));
    if (mode_.is_exact && bytes > 4 * kPieceBytes)
      next_at_ = loop_.now() + kRestFactor * (loop_.now() - asked_at_);
  } else {
    again = reading.take_keys();
  }
  wait_first(std::move(again));
  if (!trouble_.empty()) next_at_ = loop_.now() + kRetryPause;
}

void ValueQueue::take(ReadValue value, bool had_transactions, std::vector<WantedKey>& again) {
  const Bytes error = value.error.text;
  if (!value.error.is_error()) {
    read_bytes_ += size_of(value);
    read_.push_back(std::move(value));
  } else if (is_redirection(error)) {
    listener_.on_elsewhere(std::move(value.wanted));
  } else if (error == ValueReading::kOvertaken ||
             (error.starts_with("OOM") && mode_.is_exact && had_transactions)) {
    mode_.has_transactions = !had_transactions;
    again.push_back(std::move(value.wanted));
  } else if (mode_.is_exact && is_forbidden(value.error)) {
    listener_.on_refused(value.wanted, error);
  } else {
    trouble_ = error;
    again.push_back(std::move(value.wanted));
  }
}

std::optional<std::int64_t> ValueQueue::next_offset() const {
  return read_.empty() ? std::nullopt : std::optional(read_.front().offset);
}

std::optional<ReadValue> ValueQueue::take_due(std::int64_t offset) {
  if (read_.empty() || read_.front().offset > offset) return std::nullopt;
  ReadValue value = std::move(read_.front());
  read_.pop_front();
  read_bytes_ -= size_of(value);
  return value;
}

void ValueQueue::start_again() {
  line_.cancel();
  if (reading_) wait_first(reading_->take_keys());
  reading_.reset();
  for (; !read_.empty(); read_.pop_back()) waiting_.push_front(std::move(read_.back().wanted));
  reading_count_ = read_bytes_ = 0;
  next_at_ = {};
}

std::deque<WantedKey> ValueQueue::take_all() {
  start_again();
  return std::exchange(waiting_, {});
}

}  // namespace banyan::changes
