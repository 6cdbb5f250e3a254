// Plays about keys: what several clients see of them at once, and clients that wait for them.
#include <fmt/format.h>

#include "sim/worlds/server/workers_scene.h"

namespace banyan::sim {
namespace {

// RPUSH and the BLPOPs that it serves are one step: no other client sees their elements.
void an_element_goes_to_who_waits(Scene& s) {
  std::vector<RespClient*> waiters;
  for (std::uint64_t i = 0, count = 1 + s.rng.below(4); i < count; ++i)
    waiters.push_back(&s.client());
  RespClient &pusher = s.client(), &onlooker = s.client();
  const std::string everyone = fmt::format("blocked_clients:{}\r\n", waiters.size());
  for (int round = 0; round < 4; ++round) {
    std::vector<RespClient::Ticket> popped;
    for (RespClient* const waiter : waiters) popped.push_back(waiter->ask({"BLPOP", "queue", "0"}));
    while (!s.stage.is_over() &&
           onlooker.call({"INFO", "clients"}).text.find(everyone) == std::string::npos)
      s.moment();
    RespClient::Words push{"RPUSH", "queue"};
    for (std::size_t i = 0; i < waiters.size(); ++i) push.push_back(std::to_string(i));
    const RespClient::Ticket pushed = pusher.ask(push);
    for (int look = 0; look < 3; ++look) {
      s.moment();
      const std::int64_t length = onlooker.call({"LLEN", "queue"}).integer;
      s.expect(length == 0, fmt::format("{} elements are seen that others waited for", length));
    }
    static_cast<void>(pusher.reply(pushed));
    for (std::size_t i = 0; i < waiters.size(); ++i)
      static_cast<void>(waiters[i]->reply(popped[i]));
  }
}

void who_is_unblocked_gets_nothing(Scene& s) {
  RespClient &waiter = s.client(), &pusher = s.client(), &other = s.client();
  for (int round = 0; round < 10; ++round) {
    const RespClient::Ticket popped = waiter.ask({"BLPOP", "queue", "0"});
    s.moment();
    const RespClient::Ticket unblocked = other.ask({"CLIENT", "UNBLOCK", waiter.id()});
    s.moment();
    static_cast<void>(pusher.call({"RPUSH", "queue", std::to_string(round)}));
    const bool was_unblocked = other.reply(unblocked).integer == 1;
    s.expect(!was_unblocked || waiter.reply(popped).is_null(),
             "a client got an element though CLIENT UNBLOCK had answered 1");
    static_cast<void>(waiter.reply(popped));
    static_cast<void>(pusher.call({"DEL", "queue"}));
  }
}

// The only key of a database is renamed to and fro: there is one key at every moment.
void the_only_key_is_always_there(Scene& s) {
  RespClient &mover = s.client(), &onlooker = s.client();
  const std::string a = std::to_string(s.rng.below(1000)), b = a + "'";
  for (RespClient* const client : {&mover, &onlooker})
    static_cast<void>(client->call({"SELECT", "1"}));
  static_cast<void>(mover.call({"SET", a, "x"}));
  RespClient::Ticket moved{};
  for (int i = 0; i < 20; ++i)
    moved = mover.ask({"RENAME", i % 2 == 0 ? a : b, i % 2 == 0 ? b : a});
  while (!mover.is_answered(moved) && !s.stage.is_over()) {
    const std::uint64_t how = s.rng.below(3);
    if (how == 0) {
      const std::int64_t size = onlooker.call({"DBSIZE"}).integer;
      s.expect(size == 1, fmt::format("DBSIZE says {} where there is one key", size));
    } else if (how == 1) {
      const std::size_t count = onlooker.call({"KEYS", "*"}).items.size();
      s.expect(count == 1, fmt::format("KEYS finds {} where there is one key", count));
    } else {
      s.expect(!onlooker.call({"RANDOMKEY"}).is_null(), "RANDOMKEY finds none where there is one");
    }
    s.moment();
  }
}

// Each pushed element is popped exactly once, by any client and any command.
void no_element_is_lost_or_doubled(Scene& s) {
  constexpr std::uint64_t kElements = 20;
  RespClient &pusher = s.client(), &checker = s.client();
  std::vector<std::string> popped;
  std::size_t left = 3;
  for (int i = 0; i < 3; ++i) {
    s.stage.act([&s, &popped, &left, i] {
      RespClient& consumer = s.client();
      const std::string first = i % 2 == 0 ? "one" : "two", second = i % 2 == 0 ? "two" : "one";
      while (!s.stage.is_over()) {
        resp::Value got = s.rng.chance(0.5)
                              ? consumer.call({"BLPOP", first, second, "0"})
                              : consumer.call({"BLMPOP", "0", "2", first, second, "RIGHT"});
        if (got.items.size() != 2) break;
        const resp::Value& element = got.items[1];
        const std::string text = element.items.empty() ? element.text : element.items[0].text;
        if (text == "end") break;
        popped.push_back(text);
      }
      --left;
    });
  }
  for (std::uint64_t i = 0; i < kElements; ++i) {
    const std::string list = s.rng.chance(0.5) ? "one" : "two";
    if (s.rng.chance(0.3)) {
      static_cast<void>(pusher.call({"MULTI"}));
      static_cast<void>(pusher.call({"RPUSH", list, std::to_string(i)}));
      static_cast<void>(pusher.call({"EXEC"}));
    } else {
      static_cast<void>(pusher.call({"LPUSH", list, std::to_string(i)}));
    }
    s.moment();
  }
  while (!s.stage.is_over() && popped.size() < kElements &&
         checker.call({"EXISTS", "one", "two"}).integer > 0)
    s.moment();
  for (int i = 0; i < 3; ++i) static_cast<void>(pusher.call({"RPUSH", "one", "end"}));
  s.stage.wait_until("all popping clients to be done", [&] { return left == 0; });
  std::sort(popped.begin(), popped.end());
  s.expect(std::adjacent_find(popped.begin(), popped.end()) == popped.end(),
           "an element was popped twice");
  s.expect(popped.size() == kElements,
           fmt::format("{} elements were pushed and {} popped", kElements, popped.size()));
}

constexpr Play kDataPlays[] = {
    {"an element goes to a waiting client", an_element_goes_to_who_waits},
    {"an unblocked client gets no element", who_is_unblocked_gets_nothing},
    {"the only key is always there", the_only_key_is_always_there},
    {"no element is lost or doubled", no_element_is_lost_or_doubled},
};

}  // namespace

std::span<const Play> plays_about_data() { return kDataPlays; }

}  // namespace banyan::sim
