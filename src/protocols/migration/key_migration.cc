#include "protocols/migration/key_migration.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/overloaded.h"
#include "data/encodings/allocation_class.h"
#include "resp/request_writer.h"

namespace banyan::migration {

namespace {

bool is_to_build(const KeyCopy& copy) { return copy.is_large && !copy.is_built && !copy.is_gone; }

}  // namespace

KeyMigration::KeyMigration(Request request, std::vector<KeyCopy> copies)
    : request_(std::move(request)), copies_(std::move(copies)) {
  CHECK(!copies_.empty());
}

std::size_t KeyMigration::memory_bytes() const {
  std::size_t bytes = 0;
  for (const KeyCopy& copy : copies_)
    bytes += encodings::allocation_class(copy.payload.capacity() + 1) +
             encodings::allocation_class(copy.other_payload.capacity() + 1);
  return bytes;
}

void KeyMigration::on(const Event& event, UnixMs now, Actions& out) {
  const AfterStep<Invariants> checked(*this, event, out);
  if (is_over_) return;
  std::visit(overloaded{
                 [&](const Connected&) { greet(now, out); },
                 [&](const Replied& e) { on_reply(e.error, now, out); },
                 [&](const Built& e) { on_built(e, now, out); },
                 [&](const Disconnected& e) {
                   fail_io(e.was_connected ? "reading from" : "writing to", out);
                 },
             },
             event);
}

// With custody, the keys follow only when the target's shard is able to take them. A MIGRATE that
// is refused then leaves no copies behind.
void KeyMigration::greet(UnixMs now, Actions& out) {
  std::string commands;
  if (!request_.password.empty()) {
    ++greetings_;
    request_.user.empty()
        ? resp::append_command(commands, {"AUTH", request_.password})
        : resp::append_command(commands, {"AUTH", request_.user, request_.password});
  }
  if (request_.database != 0) {
    ++greetings_;
    resp::append_command(commands, {"SELECT", std::to_string(request_.database)});
  }
  secures_ = request_.needs_custody && !request_.keeps;
  if (!secures_ && std::ranges::none_of(copies_, is_to_build))
    return send_copies(std::move(commands), now, out);
  offers_ = secures_ ? 2 : 1;
  resp::append_command(commands, {"BANYAN.CUSTODY", "BEGIN"});
  if (secures_) append_question(commands, "COPIED");
  out.push_back(Send{std::move(commands), greetings_ + offers_});
}

// The target gives up before we do, so that the client learns its reason.
void KeyMigration::append_question(std::string& commands, Bytes level) const {
  resp::append_command(commands,
                       {"BANYAN.CUSTODY", level, std::to_string(request_.timeout * 4 / 5 / 1ms)});
}

void KeyMigration::build_next(UnixMs now, Actions& out) {
  const auto next = std::ranges::find_if(copies_, is_to_build);
  answered_ = 0;
  if (copies_.empty()) return withdraw_and_end(out);
  if (next == copies_.end()) return send_copies({}, now, out);
  stage_ = Stage::building;
  out.push_back(Build{.key = next->key,
                      .replaces = request_.replaces || next->is_there,
                      .is_whole = !takes_pieces_,
                      .is_again = next->is_there});
}

void KeyMigration::on_built(const Built& built, UnixMs now, Actions& out) {
  CHECK(stage_ == Stage::building);
  const auto copy = std::ranges::find_if(copies_, is_to_build);
  const bool is_there = copy->is_there;
  *copy = built.copy;
  copy->is_there = is_there;
  copy->is_built = copy->is_large;
  note_error(built.error);
  if (!built.error.empty()) copies_.erase(copy);
  build_next(now, out);
}

// A key that has been built is there already, so a PING takes the place of its RESTORE.
void KeyMigration::send_copies(std::string commands, UnixMs now, Actions& out) {
  stage_ = Stage::sent;
  answered_ = 0;
  has_stalled_ = true;
  for (const KeyCopy& copy : copies_) {
    const std::int64_t left = copy.expiry == kNoExpiry ? 0 : std::max(copy.expiry - now, UnixMs{1});
    const std::string ttl = std::to_string(copy.is_gone ? 1 : left);
    std::vector<Bytes> words{request_.in_cluster ? "RESTORE-ASKING" : "RESTORE", copy.key, ttl,
                             copy.sends_other ? copy.other_payload : copy.payload};
    if (request_.replaces || copy.is_there) words.emplace_back("REPLACE");
    if (copy.is_gone) words.emplace_back("ABSTTL");  // long ago: it is deleted there, too
    if (copy.is_built && !copy.is_gone) words = {"PING"};
    resp::append_command(commands, words);
  }
  may_withdraw_ = false;
  if (secures_) {
    std::vector<Bytes> words{"BANYAN.CUSTODY", "WATCH", "KEYS"};
    for (const KeyCopy& copy : copies_) words.emplace_back(copy.key);
    resp::append_command(commands, words);
    append_question(commands, "SECURED");
  }
  out.push_back(Send{std::move(commands), greetings_ + copies_.size() + (secures_ ? 2 : 0)});
}

void KeyMigration::note_error(const std::string& error) {
  if (!error.empty() && error_.empty()) error_ = "ERR Target instance replied with error: " + error;
}

void KeyMigration::on_reply(const std::string& error, UnixMs now, Actions& out) {
  if (greetings_ > 0) {
    --greetings_;
    is_misplaced_ |= !error.empty();
    return note_error(error);
  }
  CHECK(stage_ != Stage::comparing && stage_ != Stage::building);
  if (stage_ == Stage::asking) return on_offer(error, now, out);
  if (stage_ == Stage::sent) return on_restored(error, now, out);
  if (stage_ == Stage::securing) return on_secured(error, now, out);
  if (stage_ == Stage::withdrawing) return end(error_, out);
  // Outside a cluster, REPLACE may have overwritten a key that the target's clients use.
  may_withdraw_ = error.empty() && (request_.in_cluster || !request_.replaces);
  stage_ = Stage::securing;
}

// Redis, Valkey and proxies do not know the question, and a writable replica keeps no copies.
// Other errors, such as BUSY, are left to the keys.
void KeyMigration::on_offer(const std::string& error, UnixMs now, Actions& out) {
  if (--offers_ > 0) return;
  const bool is_forbidden = error.starts_with("NOPERM");
  lacks_permission_ = secures_ && is_forbidden;
  takes_pieces_ = !error.starts_with("ERR") && !error.starts_with("READONLY") && !is_forbidden;
  secures_ &= takes_pieces_;
  if (error.starts_with("TRYAGAIN")) note_error(error);
  error_.empty() ? build_next(now, out) : end(error_, out);
}

void KeyMigration::on_restored(const std::string& error, UnixMs now, Actions& out) {
  const bool is_unreadable =
      error.contains("DUMP payload version") || error.contains("Bad data format");
  KeyCopy& copy = copies_[answered_];
  if (is_unreadable && !copy.other_payload.empty() && !copy.sends_other) {
    copy.sends_other = true;
    changed_.push_back(std::move(copy));
    has_stalled_ = false;
  } else {
    note_error(error);
    if (error.empty() && !request_.keeps && !is_misplaced_) {
      stored_.push_back(answered_);
      if (secures_) on_both_sides_.insert(copy.key);
    }
  }
  if (++answered_ == copies_.size() && secures_) stage_ = Stage::watching;
  if (!secures_) compare_next(now, out);
}

void KeyMigration::on_secured(const std::string& error, UnixMs now, Actions& out) {
  note_error(error);
  if (!error.empty()) stored_.clear();
  compare_next(now, out);
}

bool KeyMigration::on_present(const KeyCopy* present, UnixMs now, Actions& out) {
  KeyCopy& sent = copies_[stored_.front()];
  stored_.pop_front();
  const bool is_same =
      present != nullptr && present->is_gone == sent.is_gone &&
      (sent.is_gone || (present->payload == sent.payload && present->expiry == sent.expiry &&
                        present->is_large == sent.is_large && present->is_built == sent.is_built));
  if (is_same) on_both_sides_.erase(sent.key);
  if (present == nullptr) {
    // The new primary may already have moved the key again, and deleted it.
    may_withdraw_ = false;
    if (error_.empty())
      error_ =
          "READONLY This server gave up its role during MIGRATE. Repeat the command with REPLACE "
          "on its primary.";
  } else if (!is_same) {
    if (!present->is_gone) sent = *present;  // RESTORE needs a value also for a key that is gone
    sent.is_gone = present->is_gone;
    sent.is_there = true;
    sent.is_built = false;
    changed_.push_back(std::move(sent));
  }
  has_stalled_ &= !is_same;
  compare_next(now, out);
  return is_same;
}

// A key that changes during every wait would never leave. Its last changes are recent writes, so
// they go like those of a client once an earlier value is secured.
void KeyMigration::compare_next(UnixMs now, Actions& out) {
  stage_ = stored_.empty() ? Stage::sent : Stage::comparing;
  if (!stored_.empty()) return out.push_back(Compare{copies_[stored_.front()].key});
  if (answered_ < copies_.size()) return;
  if (!error_.empty()) return withdraw_and_end(out);
  if (changed_.empty()) return end("", out);
  secures_ &= !has_stalled_;
  copies_ = std::exchange(changed_, {});
  build_next(now, out);
}

void KeyMigration::withdraw_and_end(Actions& out) {
  if (!may_withdraw_ || on_both_sides_.empty()) return end(error_, out);
  stage_ = Stage::withdrawing;
  std::vector<Bytes> words{"BANYAN.CUSTODY", "WITHDRAW", "KEYS"};
  words.insert(words.end(), on_both_sides_.begin(), on_both_sides_.end());
  Send send{.commands = {}, .replies = 1};
  resp::append_command(send.commands, words);
  out.push_back(std::move(send));
}

void KeyMigration::tick(Instant last_progress, Instant now, Actions& out) {
  if (!is_over_ && now >= deadline(last_progress)) fail_io("reading from", out);
}

void KeyMigration::fail_io(const char* doing, Actions& out) {
  end(error_.empty() ? std::string("IOERR error or timeout ") + doing + " target instance" : error_,
      out);
}

void KeyMigration::end(std::string error, Actions& out) {
  is_over_ = true;
  out.push_back(Over{std::move(error)});
}

}  // namespace banyan::migration
