#include "protocols/migration/key_migration.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/overloaded.h"
#include "data/encodings/allocation_class.h"
#include "resp/request_writer.h"

namespace banyan::migration {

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
                 [&](const Connected&) {
                   std::string commands;
                   if (!request_.password.empty()) {
                     ++greetings_;
                     request_.user.empty()
                         ? resp::append_command(commands, {"AUTH", request_.password})
                         : resp::append_command(commands,
                                                {"AUTH", request_.user, request_.password});
                   }
                   if (request_.database != 0) {
                     ++greetings_;
                     resp::append_command(commands, {"SELECT", std::to_string(request_.database)});
                   }
                   send_copies(std::move(commands), now, out);
                 },
                 [&](const Replied& e) { on_reply(e.error, now, out); },
                 [&](const Disconnected& e) {
                   fail_io(e.was_connected ? "reading from" : "writing to", out);
                 },
             },
             event);
}

void KeyMigration::send_copies(std::string commands, UnixMs now, Actions& out) {
  const std::size_t replies = greetings_ + copies_.size();
  for (const KeyCopy& copy : copies_) {
    const std::int64_t left = copy.expiry == kNoExpiry ? 0 : std::max(copy.expiry - now, UnixMs{1});
    const std::string ttl = std::to_string(copy.is_gone ? 1 : left);
    std::vector<Bytes> words{request_.in_cluster ? "RESTORE-ASKING" : "RESTORE", copy.key, ttl,
                             copy.sends_other ? copy.other_payload : copy.payload};
    if (request_.replaces || copy.is_there) words.emplace_back("REPLACE");
    if (copy.is_gone) words.emplace_back("ABSTTL");  // long ago: it is deleted there, too
    resp::append_command(commands, words);
  }
  out.push_back(Send{std::move(commands), replies});
}

void KeyMigration::on_reply(const std::string& error, UnixMs now, Actions& out) {
  const bool is_unreadable =
      error.contains("DUMP payload version") || error.contains("Bad data format");
  if (greetings_ == 0 && is_unreadable && !copies_[answered_].other_payload.empty() &&
      !copies_[answered_].sends_other) {
    changed_.push_back(std::move(copies_[answered_]));
    changed_.back().sends_other = true;
    return next_copy(now, out);
  }
  if (!error.empty() && error_.empty()) error_ = "ERR Target instance replied with error: " + error;
  if (greetings_ > 0) {
    --greetings_;
    is_misplaced_ |= !error.empty();
    return;
  }
  if (error.empty() && !request_.keeps && !is_misplaced_)
    return out.push_back(Compare{copies_[answered_].key});
  next_copy(now, out);
}

bool KeyMigration::on_present(const KeyCopy* present, UnixMs now, Actions& out) {
  KeyCopy& sent = copies_[answered_];
  const bool is_same =
      present != nullptr && present->is_gone == sent.is_gone &&
      (sent.is_gone || (present->payload == sent.payload && present->expiry == sent.expiry));
  if (present != nullptr && !is_same) {
    if (!present->is_gone) sent = *present;  // RESTORE needs a value also for a key that is gone
    sent.is_gone = present->is_gone;
    sent.is_there = true;
    changed_.push_back(std::move(sent));
  }
  next_copy(now, out);
  return is_same;
}

void KeyMigration::next_copy(UnixMs now, Actions& out) {
  if (++answered_ < copies_.size()) return;
  if (!error_.empty() || changed_.empty()) return end(error_, out);
  copies_ = std::exchange(changed_, {});
  answered_ = 0;
  send_copies({}, now, out);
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
