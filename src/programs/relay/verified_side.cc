#include "programs/relay/verified_side.h"

#include <algorithm>

#include "base/gather.h"
#include "changes/held.h"

namespace banyan::relay {
namespace {

using changes::Key;
using changes::Questions;
using changes::Replies;
using resp::Value;

constexpr Duration kQuestionTimeout = 30s;

// The replies are those to DUMP and PEXPIRETIME, or to EXISTS, perhaps between two SELECTs.
Result<KeyState> state_in(std::span<const Value> replies, bool selects) {
  if (selects && replies.front().is_error())
    return replies.front().text.starts_with("ERR") ? Result<KeyState>()
                                                   : fail(replies.front().text);
  if (selects) replies = replies.subspan(1, replies.size() - 2);
  const Value& value = replies.front();
  if (value.is_error() && (value.text.starts_with("MOVED") || value.text.starts_with("ASK")))
    return KeyState{.is_elsewhere = true};
  if (value.is_error()) return fail(value.text);
  if (replies.size() == 1) return KeyState{.checksum = value.integer > 0 ? 1U : 0U};
  KeyState state{.checksum = changes::checksum_of(value.text)};
  if (!replies[1].is_error() && state.checksum != 0) state.expiry = replies[1].integer;
  return state;
}

}  // namespace

void VerifiedSide::ask_all(std::vector<Request> requests, Done<std::vector<Replies>> done) {
  auto callbacks = gather<Result<Replies>>(
      requests.size(),
      [this, done = std::move(done)](std::vector<Result<Replies>> results) mutable {
        std::vector<Replies> all;
        for (Result<Replies>& replies : results) {
          if (!replies) return done(std::unexpected(std::move(replies).error().in(role_)));
          all.push_back(*std::move(replies));
        }
        done(std::move(all));
      });
  while (lines_.size() < requests.size()) lines_.emplace_back(router_);
  for (std::size_t i = 0; i < requests.size(); ++i)
    lines_[i].ask({.place = requests[i].place, .is_readonly = true, .timeout = kQuestionTimeout},
                  std::move(requests[i].questions), std::move(callbacks[i]));
  router_.flush();
}

void VerifiedSide::list(Done<std::optional<std::vector<Key>>> done) {
  if (!unwalked_) {  // a Router knows its shards only after its first command
    return ask_all({{client::kAnywhere, Questions().add({"PING"})}},
                   [this, done = std::move(done)](const auto& replies) mutable {
                     if (!replies) return done(std::unexpected(replies.error()));
                     unwalked_ = router_.all_places();
                     list(std::move(done));
                   });
  }
  if (unwalked_->empty()) return done(std::nullopt);
  if (!walk_) walk_.emplace(home());
  ask_all({{unwalked_->back(), walk_->questions()}},
          [this, done = std::move(done)](Result<std::vector<Replies>> replies) mutable {
            if (!replies) return done(std::unexpected(replies.error()));
            auto keys = walk_->take(replies->front());
            if (!keys) return done(std::unexpected(std::move(keys.error()).in(role_)));
            if (walk_->is_over()) {
              walk_.reset();
              unwalked_->pop_back();
            }
            done(*std::move(keys));
          });
}

void VerifiedSide::read(const std::vector<Key>& keys, bool only_existence,
                        Done<std::vector<KeyState>> done) {
  std::vector<Request> requests;
  std::vector<bool> selects;
  for (const Key& key : keys) {
    Questions questions;
    selects.push_back(key.database != home());
    if (selects.back()) questions.add({"SELECT", std::to_string(key.database)});
    only_existence ? questions.add({"EXISTS", key.key})
                   : questions.add({"DUMP", key.key}).add({"PEXPIRETIME", key.key});
    if (selects.back()) questions.add({"SELECT", std::to_string(home())});
    requests.push_back({router_.place_of(key.key), std::move(questions)});
  }
  ask_all(std::move(requests),
          [this, selects, done = std::move(done)](const auto& replies) mutable {
            if (!replies) return done(std::unexpected(replies.error()));
            std::vector<KeyState> states;
            for (std::size_t i = 0; i < selects.size(); ++i) {
              Result<KeyState> state = state_in((*replies)[i], selects[i]);
              if (!state) return done(std::unexpected(std::move(state.error()).in(role_)));
              states.push_back(*state);
            }
            done(std::move(states));
          });
}

void VerifiedSide::ask_positions(Done<std::vector<replication::Position>> done) {
  std::vector<Request> requests;
  for (const client::Place place : router_.all_places())
    requests.push_back({place, Questions().add({"INFO", "replication"})});
  ask_all(std::move(requests), [done = std::move(done)](const auto& replies) mutable {
    if (!replies) return done(std::unexpected(replies.error()));
    std::vector<replication::Position> positions;
    for (const Replies& each : *replies) positions.push_back(changes::position_in(each[0].text));
    done(std::move(positions));
  });
}

void VerifiedSide::get(const std::string& key, Done<std::string> done) {
  ask_all({{router_.place_of(key), Questions().add({"GET", key})}},
          [done = std::move(done)](const auto& replies) mutable {
            if (!replies) return done(std::unexpected(replies.error()));
            const Value& value = replies->front().front();
            done(value.is_error() ? "" : value.text);
          });
}

}  // namespace banyan::relay
