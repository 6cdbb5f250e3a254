#include "sim/history/history_claims.h"

#include <algorithm>
#include <tuple>

namespace banyan::sim {
namespace {

struct Pause {
  Moment from = 0, to = 0;
  bool holds(const Operation& operation) const {
    return operation.asked > from && operation.answered < to;
  }
};

// Pauses that were answered, and ended by a question. They do not overlap.
std::vector<Pause> find_pauses(const History& history) {
  std::vector<Pause> pauses;
  const Operation* begun = nullptr;
  for (const Operation& operation : history.operations()) {
    if (is_client_command(operation, "pause")) begun = &operation;
    if (!is_client_command(operation, "unpause") || !begun) continue;
    if (begun->answered < operation.asked && !begun->reply.is_error())
      pauses.push_back({begun->answered, operation.asked});
    begun = nullptr;
  }
  return pauses;
}

// The moment by which an operation has happened, if it has: its answer, that to the next one of
// the same client when CLIENT REPLY silenced it, or that to CLIENT KILL.
std::vector<Moment> find_dues(const History& history) {
  const std::vector<Operation>& operations = history.operations();
  std::vector<Moment> next, dues(operations.size());
  for (const Kill& kill : find_kills(history)) next.push_back(kill.answered);
  for (std::size_t i = operations.size(); i-- > 0;) {
    Moment& due = next[operations[i].client];
    due = std::min(due, operations[i].answered);
    dues[i] = due;
  }
  return dues;
}

// While the node may have been without a log of its own: it followed another, or loaded its data.
std::vector<Pause> find_gaps(const History& history) {
  std::vector<Pause> demotions, loadings;
  for (const Operation& operation : history.operations()) {
    const Words& words = operation.commands[0];
    if (words[0] == "shutdown") loadings.push_back({operation.asked, operation.asked});
    if (operation.reply.text.starts_with("LOADING") && !loadings.empty())
      loadings.back().to = std::max(loadings.back().to, operation.answered);
    if (words[0] != "replicaof") continue;
    if (words[1] != "no") demotions.push_back({operation.asked, kNever});
    if (words[1] == "no" && !demotions.empty()) demotions.back().to = operation.answered;
  }
  demotions.insert(demotions.end(), loadings.begin(), loadings.end());
  return demotions;
}

// What was published meanwhile, and is not in the log.
std::set<std::string> find_local_messages(const History& history) {
  std::set<std::string> logged, local;
  for (const Logged& entry : history.logged())
    for (const Words& words : entry.commands)
      if (words[0] == "publish") logged.insert(words.back());
  const std::vector<Pause> gaps = find_gaps(history);
  for (const Operation& operation : history.operations()) {
    const Words& words = operation.commands[0];
    const auto meets = [&](const Pause& each) {
      return operation.answered > each.from && operation.asked < each.to;
    };
    if (words[0] == "publish" && !operation.is_transaction && !logged.contains(words.back()) &&
        std::ranges::any_of(gaps, meets))
      local.insert(words.back());
  }
  return local;
}

// Operations by client and text. A publisher may get its own message before or behind its reply;
// the order does not matter, because both belong to one step.
std::map<std::pair<unsigned, std::string>, std::size_t> find_publishers(
    const std::vector<Operation>& operations) {
  std::map<std::pair<unsigned, std::string>, std::size_t> found;
  for (std::size_t i = 0; i < operations.size(); ++i)
    for (const Words& words : operations[i].commands)
      if (words[0] == "publish") found[{operations[i].client, words.back()}] = i;
  return found;
}

}  // namespace

bool is_client_command(const Operation& operation, Bytes name) {
  const Words& words = operation.commands[0];
  return words[0] == "client" && words.size() > 1 && words[1] == name;
}

ClientIds::ClientIds(const History& history) {
  for (const Operation& operation : history.operations())
    if (is_client_command(operation, "id") && operation.answered != kNever)
      clients_[{std::to_string(operation.reply.integer), operation.answered}] = operation.client;
}

std::optional<unsigned> ClientIds::find(const std::string& id, Moment at) const {
  const auto behind = clients_.upper_bound({id, at});
  if (behind == clients_.begin()) return std::nullopt;
  const auto& [key, client] = *std::prev(behind);
  return key.first == id ? std::optional(client) : std::nullopt;
}

std::vector<Kill> find_kills(const History& history) {
  const ClientIds ids(history);
  std::vector<Kill> kills(history.ends().size());
  for (const Operation& operation : history.operations()) {
    if (!is_client_command(operation, "kill") || operation.reply.integer != 1) continue;
    const auto client = ids.find(operation.commands[0].back(), operation.asked);
    if (client && kills[*client].asked == kNever)
      kills[*client] = {operation.asked, operation.answered};
  }
  return kills;
}

Claims make_claims(const History& history, const std::set<std::size_t>* present) {
  const std::vector<Operation>& operations = history.operations();
  const std::vector<Moment> dues = find_dues(history);
  const std::vector<Pause> pauses = find_pauses(history);
  Claims made;
  std::vector<std::tuple<unsigned, Moment, std::size_t>> seen;  // by client, in its order

  for (const Pause& pause : pauses) made.claims.push_back({.asked = pause.to, .due = pause.from});
  const std::set<std::string> local = find_local_messages(history);
  for (std::size_t i = 0; i < operations.size(); ++i) {
    const bool is_answered = operations[i].answered != kNever;
    const Words& words = operations[i].commands[0];
    if (words[0] == "publish" && local.contains(words.back())) {
      made.free.push_back(i);
      continue;
    }
    if (!is_answered && present && !present->contains(i)) continue;
    const bool is_optional = !is_answered && !present;
    if (!is_optional) seen.emplace_back(operations[i].client, dues[i], i);
    const auto pause =
        std::ranges::find_if(pauses, [&](const Pause& each) { return each.holds(operations[i]); });
    if (pause != pauses.end()) {
      made.claims[static_cast<std::size_t>(pause - pauses.begin())].operations.push_back(i);
    } else {
      made.claims.push_back({operations[i].asked, dues[i], {i}, is_optional});
    }
  }
  std::erase_if(made.claims, [](const Claim& each) { return each.operations.empty(); });
  std::ranges::sort(made.claims, {}, [](const Claim& each) {
    return each.is_optional ? each.asked : std::min(each.asked, each.due);
  });

  const auto own = find_publishers(operations);
  for (std::size_t i = 0; i < history.heard().size(); ++i) {
    const Heard& heard = history.heard()[i];
    if (local.contains(heard.text)) {
      made.free.push_back(operations.size() + i);
      continue;
    }
    const auto by = own.find({heard.client, heard.text});
    const Moment at = by == own.end() ? heard.at : std::max(heard.at, dues[by->second]);
    seen.emplace_back(heard.client, at, operations.size() + i);
  }
  std::ranges::sort(seen);
  made.before.assign(operations.size() + history.heard().size(), kNoStep);
  for (std::size_t i = 1; i < seen.size(); ++i)
    if (std::get<0>(seen[i]) == std::get<0>(seen[i - 1]))
      made.before[std::get<2>(seen[i])] = std::get<2>(seen[i - 1]);
  return made;
}

}  // namespace banyan::sim
