// Plays about publish and subscribe: which client gets which message, and when.
#include <fmt/format.h>

#include "sim/worlds/server/workers_scene.h"

namespace banyan::sim {
namespace {

RespClient& subscriber(Scene& s, NodeId node) {
  RespClient& client = s.client_of(node);
  static_cast<void>(client.call({"HELLO", "3"}));
  static_cast<void>(client.call({"SUBSCRIBE", "news"}));
  return client;
}

bool has_heard(RespClient& client, const std::string& text) {
  const std::vector<std::string>& heard = client.heard();
  return std::find(heard.begin(), heard.end(), text) != heard.end();
}

// The clients that PUBLISH counts do get the message, even if they are just leaving.
void who_was_counted_gets_the_message(Scene& s) {
  RespClient &publisher = s.client(), &leaver = subscriber(s, s.node);
  std::size_t counted = 0;
  for (int round = 0; round < 10; ++round) {
    const RespClient::Ticket published = publisher.ask({"PUBLISH", "news", std::to_string(round)});
    s.moment();
    const bool resets = s.rng.chance(0.5);
    const resp::Value left =
        leaver.call(resets ? RespClient::Words{"RESET"} : RespClient::Words{"UNSUBSCRIBE", "news"});
    counted += static_cast<std::size_t>(publisher.reply(published).integer);
    const std::size_t heard = leaver.heard().size();
    s.expect(heard == counted, fmt::format("PUBLISH counted a client for {} messages; when it "
                                           "had left it had heard {}",
                                           counted, heard));
    if (resets) static_cast<void>(leaver.call({"HELLO", "3"}));
    static_cast<void>(leaver.call({"SUBSCRIBE", "news"}));
  }
  for (const RespClient::Words& words : std::vector<RespClient::Words>{
           {"MULTI"}, {"PUBLISH", "news", "bye"}, {"UNSUBSCRIBE", "news"}, {"EXEC"}, {"PING"}})
    static_cast<void>(leaver.call(words));
  s.expect(has_heard(leaver, "bye"), "a client that left after its own message did not get it");
}

void a_message_stays_out_of_replies(Scene& s) {
  RespClient &publisher = s.client(), &other = s.client(), &client = subscriber(s, s.node);
  for (int round = 0; round < 10; ++round) {
    const std::string channel = std::to_string(round);
    const RespClient::Ticket one = publisher.ask({"PUBLISH", "news", "one"});
    const RespClient::Ticket two = other.ask({"PUBLISH", "news", "two"});
    s.moment();
    static_cast<void>(client.ask({"MULTI"}));
    static_cast<void>(client.ask({"GET", "x"}));
    static_cast<void>(client.ask({"SUBSCRIBE", channel}));
    static_cast<void>(client.ask({"ECHO", "last"}));
    const resp::Value reply = client.call({"EXEC"});
    for (const resp::Value& part : reply.items)
      s.expect(part.items.empty() || part.items[0].text != "message",
               "a message came inside the reply of EXEC");
    static_cast<void>(publisher.reply(one));
    static_cast<void>(other.reply(two));
  }
}

void no_reply_overtakes_a_message(Scene& s) {
  RespClient &publisher = s.client(), &noise = s.client(), &client = subscriber(s, s.node);
  for (int round = 0; round < 15; ++round) {
    const std::string text = std::to_string(round);
    const RespClient::Ticket other = noise.ask({"PUBLISH", "news", "noise"});
    s.moment();
    static_cast<void>(publisher.call({"PUBLISH", "news", text}));
    static_cast<void>(client.call({"PING"}));
    s.expect(has_heard(client, text),
             "PUBLISH had answered, and a later PING of the subscriber was answered before the "
             "message came");
    static_cast<void>(noise.reply(other));
  }
}

// Its own message comes behind the reply; what was published before that, before the reply.
void who_publishes_has_heard_what_came_before(Scene& s) {
  RespClient &publisher = s.client(), &client = subscriber(s, s.node);
  for (int round = 0; round < 15; ++round) {
    const std::string own = "own" + std::to_string(round);
    const RespClient::Ticket other = publisher.ask({"PUBLISH", "news", "other"});
    s.moment();
    static_cast<void>(client.call({"PUBLISH", "news", own}));
    const std::size_t heard = client.heard_before_reply();
    static_cast<void>(publisher.reply(other));
    s.stage.wait_until("its own message", [&] { return has_heard(client, own); });
    const auto place = std::ranges::find(client.heard(), own) - client.heard().begin();
    s.expect(static_cast<std::size_t>(place) <= heard,
             "the reply to a subscriber's PUBLISH came before an earlier message");
  }
}

void who_is_killed_counts_no_more(Scene& s) {
  RespClient &killer = s.client(), &publisher = s.client();
  for (int round = 0; round < 5; ++round) {
    RespClient& victim = subscriber(s, s.node);
    const std::int64_t killed = killer.call({"CLIENT", "KILL", "ID", victim.id()}).integer;
    const std::int64_t count = publisher.call({"PUBLISH", "news", "x"}).integer;
    s.expect(killed != 1 || count == 0, "PUBLISH counts a client that was killed before");
  }
}

// All hear one order; what a transaction publishes comes in one piece.
void all_hear_the_same(Scene& s) {
  RespClient &one = subscriber(s, s.node), &two = subscriber(s, s.node);
  RespClient& far = subscriber(s, s.replica);
  RespClient &author = s.client(), &other = s.client();
  constexpr std::size_t kRounds = 10;
  for (std::size_t round = 0; round < kRounds; ++round) {
    const std::string text = std::to_string(round);
    static_cast<void>(author.ask({"MULTI"}));
    static_cast<void>(author.ask({"PUBLISH", "news", text + "a"}));
    static_cast<void>(author.ask({"PUBLISH", "news", text + "b"}));
    const RespClient::Ticket all = author.ask({"EXEC"});
    s.moment();
    static_cast<void>(other.call({"PUBLISH", "news", text + "c"}));
    static_cast<void>(author.reply(all));
  }
  const auto have_all = [&] {
    return one.heard().size() + two.heard().size() + far.heard().size() == 9 * kRounds;
  };
  s.stage.wait_until("all messages", have_all);
  const std::vector<std::string>& heard = one.heard();
  s.expect(heard == two.heard(), "two clients heard the messages of a channel in two orders");
  s.expect(heard == far.heard(), "a client of the replica heard another order of messages");
  for (std::size_t i = 0; i + 1 < heard.size(); ++i)
    s.expect(!heard[i].ends_with('a') || heard[i + 1].ends_with('b'),
             "a message came between two of a transaction");
}

constexpr Play kMessagePlays[] = {
    {"a counted subscriber gets the message", who_was_counted_gets_the_message},
    {"a message stays out of replies", a_message_stays_out_of_replies},
    {"no reply overtakes a message", no_reply_overtakes_a_message},
    {"a publisher has got all earlier messages", who_publishes_has_heard_what_came_before},
    {"a killed subscriber is not counted", who_is_killed_counts_no_more},
    {"all hear the same", all_hear_the_same, true},
};

}  // namespace

std::span<const Play> plays_about_messages() { return kMessagePlays; }

}  // namespace banyan::sim
