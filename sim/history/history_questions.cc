// What the guests of a HistoryLoad ask.
#include <fmt/format.h>

#include "sim/history/history_load.h"

namespace banyan::sim {

std::string HistoryLoad::pick(Bytes kind, std::uint64_t count) {
  return fmt::format("{}{}", kind, rng_.below(count));
}

bool HistoryLoad::draws(Trouble trouble, double probability) {
  return troubles_.contains(trouble) && rng_.chance(probability);
}

void HistoryLoad::work(HistoryClient& client) {
  if (draws(Trouble::silence, 0.02)) {
    client.ask_silently({"config", "set", "hz", "10"});
    return client.ask(0, {{"echo", fresh()}});
  }
  // That of a copy which is lost meanwhile must end, too.
  if (draws(Trouble::role, 0.005)) return client.ask(0, {{"wait", "1", "0"}});
  const std::string text = pick("text", 3), count = pick("count", 2), list = pick("list", 2);
  const auto database = static_cast<unsigned>(rng_.below(8) == 0);
  switch (rng_.below(troubles_.contains(Trouble::listen) ? 18 : 16)) {
    case 0:
      return client.ask(database, {{"set", text, fresh()}});
    case 1:
    case 2:
    case 3:
      return client.ask(database, {{"get", text}});
    case 4:
      return client.ask(database, {{"incrby", count, fresh()}});
    case 5:
      return client.ask(database, {{"mset", "pair0", fresh(), "pair1", fresh()}});
    case 6:
      return client.ask(database, {{"mget", "pair0", "pair1", text}});
    case 7:
      return client.ask(database, {{"exists", text, "pair0", "pair1"}});
    case 8:
    case 9:
      return client.ask(0, {{"rpush", list, fresh(), fresh()}});
    case 10:
      return client.ask(0, {{"lpop", list}});
    case 11:
      return client.ask(0, {{"lrange", list, "0", "-1"}});
    case 12:
      return client.ask(database, {{"dbsize"}});
    case 13:
      return client.ask(database, {{"keys", "*"}});
    case 14:
      return client.ask(database, {{"set", text, fresh()}, {"get", text}, {"dbsize"}}, true);
    case 15:
      return client.ask(database, {{"get", text}, {"llen", list}, {"get", text}}, true);
    case 16:
      return client.ask(0, {{"publish", pick("channel", 2), fresh()}});
    default:
      return client.ask(0,
                        {{"publish", "channel0", fresh()},
                         {"set", text, fresh()},
                         {"publish", "channel0", fresh()}},
                        true);
  }
}

// Database 2 has one key, which is renamed to and fro.
void HistoryLoad::rename(HistoryClient& client) {
  if (rng_.chance(0.01)) return client.ask(2, {{"set", "here", fresh()}});
  if (rng_.chance(0.5)) return client.ask(2, {{"rename", "here", "there"}});
  client.ask(2, {{"rename", "there", "here"}});
}

// Only reads: a writer would be held by the pause, and not observe it.
void HistoryLoad::look(HistoryClient& client) {
  const unsigned database = troubles_.contains(Trouble::rename) && rng_.chance(0.6) ? 2 : 0;
  if (rng_.chance(0.2)) return client.ask(database, {{"randomkey"}});
  if (rng_.chance(0.3)) return client.ask(database, {{"keys", "*"}});
  if (rng_.chance(0.3)) return client.ask(database, {{"mget", "text0", "text1", "text2"}});
  client.ask(database, {{"dbsize"}});
}

void HistoryLoad::sweep(HistoryClient& client) {
  if (draws(Trouble::flush, 0.5)) return client.ask(0, {{"flushall"}});
  if (draws(Trouble::swap, 0.5)) return client.ask(0, {{"swapdb", "0", "1"}});
  client.ask(0, {{"dbsize"}});
}

void HistoryLoad::wait(HistoryClient& client) {
  switch (rng_.below(4)) {
    case 0:
      return client.ask(0, {{"blpop", "list0", "list1", "0"}});
    case 1:
      return client.ask(0, {{"brpop", "list1", "0"}});
    case 2:
      return client.ask(0, {{"blmove", "list0", "list1", "left", "right", "0"}});
    default:
      return client.ask(0, {{"blpop", "list0", "0"}});
  }
}

void HistoryLoad::listen(Guest& guest) {
  HistoryClient& client = *guest.client;
  if (guest.channel.empty()) {
    guest.channel = pick("channel", 2);
    return client.ask(0, {{"subscribe", guest.channel}});
  }
  switch (rng_.below(12)) {
    case 0:
      client.ask(0, {{"unsubscribe", guest.channel}});
      return guest.channel.clear();
    case 1:
      client.ask(0, {{"reset"}});
      return guest.channel.clear();
    case 2:
    case 3:
      return client.ask(0, {{"get", "text0"}, {"get", "text1"}, {"dbsize"}}, true);
    case 4:
      return client.ask(0, {{"publish", guest.channel, fresh()}});
    case 5:
    case 6:
      return client.ask(2, {{"dbsize"}});
    case 7:
      return client.ask(2, {{"keys", "*"}});
    default:
      return client.ask(0, {{"ping"}});
  }
}

void HistoryLoad::care(Guest& guest) {
  std::deque<Words>& plan = guest.plan;
  if (plan.empty()) {
    const Guest& other = *guests_[rng_.below(guests_.size())];
    const std::string& id = other.client->id();
    if (draws(Trouble::pause, 0.1))
      plan = {{"client", "pause", "10000", "write"}, {}, {}, {}, {"client", "unpause"}};
    // After two missed changes of role, the follower could not continue the log.
    if (follower_.is_in_stream() && draws(Trouble::role, 0.05)) {
      for (Words words : {Words{"replicaof", "127.0.0.1", "1"}, {}, {}, {"replicaof", "no", "one"}})
        plan.push_back(std::move(words));
    }
    if (draws(Trouble::kill, 0.2) && other.part != Part::steward && !id.empty())
      plan.push_back({"client", "kill", "id", id});
    if (draws(Trouble::unblock, 0.7) && other.part == Part::waiter && !id.empty())
      plan.push_back({"client", "unblock", id, "error"});
    if (draws(Trouble::shutdown, 0.003)) plan.push_back({"shutdown", "save"});
  }
  if (plan.empty()) return;
  Words words = std::move(plan.front());
  plan.pop_front();
  if (!words.empty()) guest.client->ask(0, {std::move(words)});
}

}  // namespace banyan::sim
