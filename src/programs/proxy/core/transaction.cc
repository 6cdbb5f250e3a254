#include "programs/proxy/core/transaction.h"

#include <fmt/core.h>

#include <utility>

#include "base/check.h"
#include "client/run_command.h"
#include "programs/proxy/core/channel_places.h"
#include "programs/proxy/core/failure_text.h"
#include "resp/request_writer.h"

namespace banyan::proxy {

std::string Transaction::add(const client::Router& router, std::span<const Bytes> words,
                             bool is_for_servers) {
  const client::CommandFacts* const facts = client::find_command(words);
  std::string wrong;
  if (facts != nullptr && !client::has_right_arity(*facts, words.size())) {
    wrong = fmt::format("ERR wrong number of arguments for '{}' command", facts->name);
  } else if (!is_for_servers ||
             (facts != nullptr && facts->changes_connection && facts->name != "himport|set")) {
    wrong = fmt::format("ERR {} cannot be part of a transaction through a proxy", upper(words[0]));
  } else if (facts != nullptr && client::concerns_all_servers(*facts) && !router.has_one_group()) {
    wrong = fmt::format("ERR {} concerns all servers, but a transaction runs on only one",
                        upper(words[0]));
  } else if (facts == nullptr || facts->name != "publish" || !hears_all_groups(router)) {
    const Result<client::Place> place =
        facts != nullptr ? find_place(router, *facts, words) : find_place_of_unknown(router, words);
    if (!place && facts == nullptr)
      wrong = place.error().reply_line();
    else if (!place || !move_to(*place))
      wrong = kCrossSlot;
  }
  if (!wrong.empty()) {
    is_refused_ = true;
    return wrong;
  }
  resp::append_command(bytes_, words);
  ++count_;
  is_readonly_ &= facts != nullptr && (facts->is_readonly || client::is_harmless(*facts));
  return {};
}

// Returns false if the next command cannot be for this place.
bool Transaction::move_to(client::Place place) {
  if (place == client::kAnywhere || place == place_) return true;
  if (place_ != client::kAnywhere) {
    if (!may_split_) return false;
    changes_.push_back({.from = place_, .bytes = bytes_.size(), .count = count_});
  }
  place_ = place;
  return true;
}

std::vector<Transaction::Stretch> Transaction::stretches() const {
  std::vector<Stretch> all;
  Change begin{.from = client::kAnywhere, .bytes = kMulti.size(), .count = 0};
  const auto add_until = [&](const Change& end) {
    all.push_back({.place = end.from,
                   .commands = Bytes(bytes_).substr(begin.bytes, end.bytes - begin.bytes),
                   .count = end.count - begin.count});
    begin = end;
  };
  for (const Change& change : changes_) add_until(change);
  add_until({.from = place_, .bytes = bytes_.size(), .count = count_});
  return all;
}

void Transaction::load_first(Bytes script) {
  send_first(resp::encode_command({"SCRIPT", "LOAD", script}));
}

bool Transaction::send_first(Bytes command) {
  if (preface_.contains(command)) return true;
  if (preface_count_ == UINT8_MAX) return false;
  preface_ += command;
  ++preface_count_;
  return true;
}

client::Command Transaction::take_command() {
  CHECK(!is_split());
  resp::append_command(bytes_, {"EXEC"});
  bytes_.insert(0, preface_);
  return {.bytes = std::move(bytes_),
          .replies = count_ + 2,
          .place = place_,
          .is_readonly = is_readonly_,
          .preface_replies = preface_count_,
          .preface_bytes = static_cast<std::uint32_t>(preface_.size()),
          .is_transaction = true};
}

}  // namespace banyan::proxy
