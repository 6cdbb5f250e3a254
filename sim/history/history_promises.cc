#include "sim/history/history_promises.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/history/history_claims.h"

namespace banyan::sim {
namespace {

using resp::Value;

std::string name(const Words& words, const Operation& of) {
  return fmt::format("client {}'s `{}` (#{})", of.client, fmt::join(words, " "), of.asked);
}

// The time in which a client hears a channel: it may from the first question on, and does for sure
// between the moments in the middle.
struct Listening {
  unsigned client = 0;
  std::string channel;
  Moment begins = 0, sure_from = kNever, sure_to = kNever, ends = kNever;
};

class Listeners {
 public:
  explicit Listeners(const History& history);
  std::optional<std::string> find_fault() const;

 private:
  struct Counted {
    std::size_t sure = 0, possible = 0, excused = 0;
  };

  void follow(const Operation& operation);
  bool listens(unsigned client, Bytes channel) const;
  void leave(const Operation& operation, Bytes channel);
  bool has_heard(unsigned client, const std::string& text) const;
  Counted count(const Operation& operation, const std::string& channel,
                const std::string& text) const;
  std::optional<std::string> check(const Operation& operation, const Words& words,
                                   const Value& answer) const;

  const History& history_;
  std::vector<Kill> kills_;
  std::vector<Moment> last_asked_;  // by client: of what was answered
  std::vector<Listening> all_;
  std::multimap<std::string, unsigned> heard_;  // clients by text
};

Listeners::Listeners(const History& history)
    : history_(history), kills_(find_kills(history)), last_asked_(kills_.size()) {
  for (const Operation& operation : history.operations()) {
    if (operation.answered != kNever) last_asked_[operation.client] = operation.asked;
    follow(operation);
  }
  for (const Heard& heard : history.heard()) heard_.emplace(heard.text, heard.client);
}

void Listeners::follow(const Operation& operation) {
  for (const Words& words : operation.commands) {
    if (words[0] == "subscribe" && !listens(operation.client, words[1])) {
      all_.push_back({.client = operation.client,
                      .channel = words[1],
                      .begins = operation.asked,
                      .sure_from = operation.answered});
    } else if (words[0] == "unsubscribe") {
      leave(operation, words.size() > 1 ? Bytes(words[1]) : Bytes());
    } else if (words[0] == "reset" || words[0] == "quit") {
      leave(operation, {});
    }
  }
}

bool Listeners::listens(unsigned client, Bytes channel) const {
  return std::ranges::any_of(all_, [&](const Listening& each) {
    return each.client == client && each.channel == channel && each.sure_to == kNever;
  });
}

void Listeners::leave(const Operation& operation, Bytes channel) {
  for (Listening& each : all_) {
    if (each.client != operation.client || each.sure_to != kNever) continue;
    if (!channel.empty() && each.channel != channel) continue;
    each.sure_to = operation.asked;
    each.ends = operation.answered;
  }
}

bool Listeners::has_heard(unsigned client, const std::string& text) const {
  const auto [first, last] = heard_.equal_range(text);
  return std::any_of(first, last, [&](const auto& each) { return each.second == client; });
}

// The subscribers while the operation ran. A client need not get the message if its connection
// ended before it got any later answer.
Listeners::Counted Listeners::count(const Operation& operation, const std::string& channel,
                                    const std::string& text) const {
  Counted counted;
  for (const Listening& each : all_) {
    if (each.channel != channel) continue;
    const Moment gone = history_.ends()[each.client];
    const Kill& kill = kills_[each.client];
    const bool is_possible = each.begins < operation.answered && each.ends > operation.asked &&
                             kill.answered > operation.asked;
    const bool is_sure = each.sure_from < operation.asked && each.sure_to > operation.answered &&
                         std::min(gone, kill.asked) > operation.answered;
    counted.possible += is_possible;
    counted.sure += is_sure;
    counted.excused += is_possible && !has_heard(each.client, text) && gone != kNever &&
                       last_asked_[each.client] < operation.answered;
  }
  return counted;
}

std::optional<std::string> Listeners::check(const Operation& operation, const Words& words,
                                            const Value& answer) const {
  const bool is_publish = words[0] == "publish";
  const bool is_count = words[0] == "pubsub" && words[1] == "numsub";
  if ((!is_publish && !is_count) || answer.is_error()) return std::nullopt;
  const Counted there = count(operation, is_count ? words[2] : words[1], words.back());
  const auto told =
      static_cast<std::size_t>(is_count ? answer.items.at(1).integer : answer.integer);
  std::string text = fmt::format("{} said {}: {} listened for sure, {} could have",
                                 name(words, operation), told, there.sure, there.possible);
  if (told < there.sure || told > there.possible) return text + ".\n";
  const std::size_t heard = heard_.count(words.back());
  if (is_count || (heard <= told && told <= heard + there.excused)) return std::nullopt;
  return text + fmt::format(", {} heard it, and {} were gone.\n", heard, there.excused);
}

std::optional<std::string> Listeners::find_fault() const {
  for (const Operation& operation : history_.operations()) {
    if (operation.answered == kNever || operation.reply.is_error()) continue;
    const bool is_whole = operation.reply.items.size() == operation.commands.size();
    if (operation.is_transaction && !is_whole) continue;
    for (std::size_t i = 0; i < operation.commands.size(); ++i) {
      const Value& answer = operation.is_transaction ? operation.reply.items[i] : operation.reply;
      if (auto fault = check(operation, operation.commands[i], answer)) return fault;
    }
  }
  return std::nullopt;
}

std::optional<std::string> find_unanswered(const History& history) {
  std::vector<const Operation*> last(history.ends().size());
  for (const Operation& operation : history.operations()) last[operation.client] = &operation;
  for (const Operation* each : last)
    if (each && each->answered == kNever && history.ends()[each->client] == kNever)
      return name(each->commands[0], *each) + " is never answered.\n";
  return std::nullopt;
}

// Each CLIENT UNBLOCK that says 1 ends one wait, with an error that says so.
std::optional<std::string> find_false_unblock(const History& history) {
  const ClientIds ids(history);
  std::map<unsigned, std::vector<const Operation*>> by_client;
  for (const Operation& operation : history.operations())
    by_client[operation.client].push_back(&operation);
  for (const Operation& unblock : history.operations()) {
    if (!is_client_command(unblock, "unblock") || unblock.reply.integer != 1) continue;
    const auto target = ids.find(unblock.commands[0][2], unblock.asked);
    if (!target) continue;
    std::vector<const Operation*>& asked = by_client[*target];
    const Operation* other = nullptr;
    const auto ended = std::ranges::find_if(asked, [&](const Operation* each) {
      if (each->asked > unblock.answered || each->answered < unblock.asked) return false;
      other = each;
      return each->answered == kNever || each->reply.text.starts_with("UNBLOCKED");
    });
    if (ended != asked.end()) {
      asked.erase(ended);
    } else if (other) {
      return fmt::format("{} said 1, but {} was told {}.\n", name(unblock.commands[0], unblock),
                         name(other->commands[0], *other), resp::to_text(other->reply));
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> find_broken_promise(const History& history) {
  if (auto fault = find_unanswered(history)) return fault;
  if (auto fault = find_false_unblock(history)) return fault;
  return Listeners(history).find_fault();
}

}  // namespace banyan::sim
