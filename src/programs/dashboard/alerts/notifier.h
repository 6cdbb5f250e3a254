// Notifier: sends alerts to the receivers when the condition of the deployment changes.
//
// How it works  The Store has a record for each receiver, with the condition that was last
//               delivered to it. The leading dashboard sends what differs from that record, so a
//               restart or a new leader repeats nothing.
// Invariants    A message is recorded after its delivery. If the leader dies in between, the
//               message is sent twice rather than never. For the same reason, a dashboard that has
//               had trouble with the Store for kLeaderlessDelay sends alerts without leading.
// Threads       The event loop's thread. The time comes with look().
// Failure       A failed delivery is reported to `on_trouble`. It is retried after an increasing
//               delay, with the condition at that time.
#pragma once

#include <deque>
#include <functional>

#include "json/writer.h"
#include "programs/dashboard/alerts/message.h"
#include "programs/dashboard/store/store.h"

namespace banyan::dashboard::alerts {

struct Settings {
  std::string deployment = {};  // its name in the messages
  std::vector<Receiver> receivers = {};
};

class Notifier {
 public:
  static constexpr Duration kLeaderlessDelay = 5s, kPauseMax = 30s;

  // `error` is empty when a receiver accepts messages again.
  using OnTrouble = std::function<void(const Receiver& receiver, const std::string& error)>;
  Notifier(const Settings& settings, Store& store, HttpClient& http, OnTrouble on_trouble);

  void look(const Survey& survey, const Verdict& verdict, Instant now,
            UnixMs time);  // each second

  // Sends a message that says it is a test to each receiver. `on_done` gets their errors.
  void send_test(UnixMs time, std::function<void(const std::vector<std::string>& errors)> on_done);

  // Writes [{"receiver": "webhook hooks.example", "error": ""}].
  void write_receivers(json::Writer& out) const;

 private:
  struct Channel {
    Receiver receiver;
    std::string record_name;
    Condition announced = {};
    UnixMs began = 0;                     // when the announced incident began
    std::int64_t number = 0;              // of the last message; it grows with each one
    std::optional<Instant> differs = {};  // since when the condition has differed from `announced`
    Instant sent = {}, next_try = {};
    bool is_sending = false, is_unrecorded = false;
    unsigned failures = 0;
    std::string error = {};
  };

  void follow_record(Channel& channel);
  void record(Channel& channel);
  void send(Channel& channel, Message message, Instant now);
  void note(Channel& channel, const std::string& error);

  const std::string deployment_;
  Store& store_;
  HttpClient& http_;
  const OnTrouble on_trouble_;
  std::deque<Channel> channels_;
  ConditionTracker tracker_;
  std::optional<Instant> leaderless_;  // since when there has been no leader
};

}  // namespace banyan::dashboard::alerts
