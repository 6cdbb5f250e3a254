#include "sim/history/history_model.h"

#include <algorithm>
#include <set>

#include "base/number.h"

namespace banyan::sim {
namespace {

using resp::Value;
using Kind = Value::Kind;
using Datum = Model::Datum;

// Commands that run one after the other on data that stay as they are.
struct Trial {
  const Model::Data& base;
  unsigned database;
  Model::Effects effects{};

  const Datum& at(unsigned in, const std::string& key) const;
  const Datum& at(const std::string& key) const { return at(database, key); }
  void put(unsigned in, const std::string& key, Datum datum) {
    effects.changed[{in, key}] = std::move(datum);
  }
  void put(const std::string& key, Datum datum) { put(database, key, std::move(datum)); }
  std::set<std::string> keys(unsigned in) const;
  void flush(unsigned in) {
    for (const std::string& key : keys(in)) put(in, key, {});
  }
};

const Datum& Trial::at(unsigned in, const std::string& key) const {
  static const Datum none;
  const Model::Place place{in, key};
  if (const auto found = effects.changed.find(place); found != effects.changed.end())
    return found->second;
  const auto found = base.find(place);
  return found == base.end() ? none : found->second;
}

std::set<std::string> Trial::keys(unsigned in) const {
  std::set<std::string> found;
  for (auto at = base.lower_bound({in, ""}); at != base.end() && at->first.database == in; ++at)
    found.insert(at->first.key);
  for (const auto& [place, datum] : effects.changed) {
    if (place.database != in) continue;
    if (datum.items.empty()) {
      found.erase(place.key);
    } else {
      found.insert(place.key);
    }
  }
  return found;
}

Value ok() { return Value::of_text(Kind::simple, "OK"); }
Value integer(std::size_t number) { return Value::of_integer(static_cast<std::int64_t>(number)); }
Value bulk(Bytes text) { return Value::of_text(Kind::bulk, text); }

Value texts(const std::vector<std::string>& words) {
  std::vector<Value> items;
  for (const std::string& word : words) items.push_back(bulk(word));
  return Value::of_items(Kind::array, std::move(items));
}

Value get(Trial& trial, const Words& words, const Value&) {
  const Datum& datum = trial.at(words[1]);
  return datum.items.empty() ? Value() : bulk(datum.items[0]);
}

Value mget(Trial& trial, const Words& words, const Value& told) {
  std::vector<Value> items;
  for (std::size_t i = 1; i < words.size(); ++i)
    items.push_back(get(trial, {words[0], words[i]}, told));
  return Value::of_items(Kind::array, std::move(items));
}

Value set(Trial& trial, const Words& words, const Value&) {
  trial.put(words[1], {.items = {words[2]}});
  return ok();
}

Value mset(Trial& trial, const Words& words, const Value&) {
  for (std::size_t i = 1; i + 1 < words.size(); i += 2)
    trial.put(words[i], {.items = {words[i + 1]}});
  return ok();
}

Value incrby(Trial& trial, const Words& words, const Value&) {
  const Datum& datum = trial.at(words[1]);
  const std::int64_t before = datum.items.empty() ? 0 : parse_int(datum.items[0]).value_or(0);
  const std::int64_t after = before + parse_int(words[2]).value_or(0);
  trial.put(words[1], {.items = {std::to_string(after)}});
  return Value::of_integer(after);
}

Value exists(Trial& trial, const Words& words, const Value&) {
  std::size_t count = 0;
  for (std::size_t i = 1; i < words.size(); ++i) count += !trial.at(words[i]).items.empty();
  return integer(count);
}

Value del(Trial& trial, const Words& words, const Value& told) {
  Value count = exists(trial, words, told);
  for (std::size_t i = 1; i < words.size(); ++i) trial.put(words[i], {});
  return count;
}

Value rename(Trial& trial, const Words& words, const Value&) {
  Datum datum = trial.at(words[1]);
  if (datum.items.empty()) return Value::of_text(Kind::error, "ERR no such key");
  trial.put(words[1], {});
  trial.put(words[2], std::move(datum));
  return ok();
}

Value push(Trial& trial, const Words& words, const Value&) {
  Datum list = trial.at(words[1]);
  list.is_list = true;
  for (std::size_t i = 2; i < words.size(); ++i)
    list.items.insert(words[0] == "lpush" ? list.items.begin() : list.items.end(), words[i]);
  const std::size_t length = list.items.size();
  trial.put(words[1], std::move(list));
  return integer(length);
}

// Takes the first or last item off a list that has some.
std::string take(Trial& trial, const std::string& key, bool is_left) {
  Datum list = trial.at(key);
  const auto at = is_left ? list.items.begin() : list.items.end() - 1;
  std::string item = *at;
  list.items.erase(at);
  trial.put(key, std::move(list));
  return item;
}

Value pop(Trial& trial, const Words& words, const Value&) {
  if (trial.at(words[1]).items.empty()) return {};
  return bulk(take(trial, words[1], words[0] == "lpop"));
}

// BLPOP, BRPOP. Without an item they wait, and answer null when that is over.
Value pop_first(Trial& trial, const Words& words, const Value&) {
  for (std::size_t i = 1; i + 1 < words.size(); ++i)
    if (!trial.at(words[i]).items.empty())
      return texts({words[i], take(trial, words[i], words[0] == "blpop")});
  return {};
}

// LMOVE, BLMOVE
Value move_item(Trial& trial, const Words& words, const Value&) {
  if (trial.at(words[1]).items.empty()) return {};
  const auto is_left = [](const std::string& side) { return side[0] == 'l' || side[0] == 'L'; };
  const std::string item = take(trial, words[1], is_left(words[3]));
  (void)push(trial, {is_left(words[4]) ? "lpush" : "rpush", words[2], item}, {});
  return bulk(item);
}

Value llen(Trial& trial, const Words& words, const Value&) {
  return integer(trial.at(words[1]).items.size());
}

// Of the whole list: LRANGE key 0 -1.
Value lrange(Trial& trial, const Words& words, const Value&) {
  return texts(trial.at(words[1]).items);
}

Value dbsize(Trial& trial, const Words&, const Value&) {
  return integer(trial.keys(trial.database).size());
}

// KEYS *, in whatever order.
Value keys(Trial& trial, const Words&, const Value& told) {
  const std::set<std::string> all = trial.keys(trial.database);
  std::set<std::string> names;
  for (const Value& item : told.items) names.insert(item.text);
  if (told.kind == Kind::array && names == all && told.items.size() == all.size()) return told;
  return texts({all.begin(), all.end()});
}

Value randomkey(Trial& trial, const Words&, const Value& told) {
  if (told.kind == Kind::bulk && !trial.at(told.text).items.empty()) return told;
  const std::set<std::string> all = trial.keys(trial.database);
  return all.empty() ? Value() : bulk(*all.begin());
}

Value flushdb(Trial& trial, const Words&, const Value&) {
  trial.flush(trial.database);
  return ok();
}

Value flushall(Trial& trial, const Words&, const Value&) {
  for (unsigned database = 0; database < Model::kDatabases; ++database) trial.flush(database);
  return ok();
}

Value swapdb(Trial& trial, const Words& words, const Value&) {
  const auto first = static_cast<unsigned>(parse_unsigned(words[1]).value_or(0));
  const auto second = static_cast<unsigned>(parse_unsigned(words[2]).value_or(0));
  std::set<std::string> names = trial.keys(first);
  names.merge(trial.keys(second));
  for (const std::string& key : names) {
    Datum datum = trial.at(first, key);
    trial.put(first, key, trial.at(second, key));
    trial.put(second, key, std::move(datum));
  }
  return ok();
}

Value select(Trial& trial, const Words& words, const Value&) {
  trial.database = static_cast<unsigned>(parse_unsigned(words[1]).value_or(0));
  return ok();
}

Value publish(Trial& trial, const Words& words, const Value& told) {
  trial.effects.messages.push_back({words[1], words[2]});
  return told;
}

Value echo(Trial&, const Words& words, const Value&) { return bulk(words[1]); }

struct Command {
  Bytes name;
  std::size_t words_min;
  bool writes;
  Value (*run)(Trial& trial, const Words& words, const Value& told);
};

constexpr Command kCommands[] = {
    {"blmove", 5, true, move_item},
    {"blpop", 3, true, pop_first},
    {"brpop", 3, true, pop_first},
    {"dbsize", 1, false, dbsize},
    {"del", 2, true, del},
    {"echo", 2, false, echo},
    {"exists", 2, false, exists},
    {"flushall", 1, true, flushall},
    {"flushdb", 1, true, flushdb},
    {"get", 2, false, get},
    {"incrby", 3, true, incrby},
    {"keys", 2, false, keys},
    {"llen", 2, false, llen},
    {"lmove", 5, true, move_item},
    {"lpop", 2, true, pop},
    {"lpush", 3, true, push},
    {"lrange", 4, false, lrange},
    {"mget", 2, false, mget},
    {"mset", 3, true, mset},
    {"publish", 3, true, publish},
    {"randomkey", 1, false, randomkey},
    {"rename", 3, true, rename},
    {"rpop", 2, true, pop},
    {"rpush", 3, true, push},
    {"select", 2, false, select},
    {"set", 3, true, set},
    {"swapdb", 3, true, swapdb},
    {"unlink", 2, true, del},
};

const Command* find_command(const Words& words) {
  const auto found =
      std::lower_bound(std::begin(kCommands), std::end(kCommands), Bytes(words[0]),
                       [](const Command& command, Bytes name) { return command.name < name; });
  const bool is_known =
      found != std::end(kCommands) && found->name == words[0] && words.size() >= found->words_min;
  return is_known ? found : nullptr;
}

Value run_one(Trial& trial, const Words& words, const Value& told) {
  const Command* const command = find_command(words);
  return command ? command->run(trial, words, told) : told;
}

}  // namespace

Model::Outcome Model::run(unsigned database, const std::vector<Words>& commands,
                          bool is_transaction, const Value& told) const {
  Trial trial{.base = data_, .database = database};
  Value reply;
  if (is_transaction) {
    static const Value nothing;
    reply.kind = Kind::array;
    for (std::size_t i = 0; i < commands.size(); ++i)
      reply.items.push_back(
          run_one(trial, commands[i], i < told.items.size() ? told.items[i] : nothing));
  } else {
    for (const Words& words : commands) reply = run_one(trial, words, told);
  }
  std::erase_if(trial.effects.changed, [&](const auto& change) {
    const auto before = data_.find(change.first);
    return before == data_.end() ? change.second.items.empty() : before->second == change.second;
  });
  return {std::move(trial.effects), std::move(reply)};
}

void Model::apply(const Effects& effects) {
  for (const auto& [place, datum] : effects.changed) {
    if (datum.items.empty()) {
      data_.erase(place);
    } else {
      data_[place] = datum;
    }
  }
}

bool may_write(const Words& words) {
  const Command* const command = find_command(words);
  return command && command->writes;
}

bool is_always_logged(const Words& words) {
  return words[0] == "flushall" || words[0] == "flushdb" || words[0] == "swapdb";
}

bool is_refusal(const Value& reply) { return reply.is_error() && reply.text != "ERR no such key"; }

}  // namespace banyan::sim
