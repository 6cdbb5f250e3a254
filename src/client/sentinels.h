// Sentinels: asks the Sentinels of a group which server is its primary.
//
// How it works  All are asked at once; of those that answer in time, the one with the highest epoch
//               is right. One that has failed to answer is not waited for until it has answered
//               again. Their messages of a switch only make us ask at once.
//               Sentinels that the URL does not name are *learned* from the others. They are asked
//               only while the primary is in question or no named one answers, and they count only
//               if they have the expected id, since their address may have changed hands.
// Threads       The loop's.
// Failure       While no Sentinel answers there is no verdict.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/asker.h"
#include "client/server_set.h"
#include "client/subscriber.h"

namespace banyan::client {

class Sentinels {
 public:
  struct Verdict {
    Address primary;
    std::uint64_t epoch = 0;
    std::vector<Address> replicas;
    bool is_of_majority = false;  // most of the Sentinels that the URL names know no higher epoch
  };
  using OnVerdict = std::function<void(const std::optional<Verdict>&)>;

  // Must not outlive `servers` and `asker`.
  Sentinels(Asker& asker, ServerSet& servers, const Origin& origin, OnVerdict on_verdict);

  void set_primary_in_question(bool on) { is_primary_in_question_ = on; }
  // One round at a time: a call during one is followed by another round.
  void ask();
  // From now on, messages of a switch are listened to.
  void listen(Loop& loop, const Login& login);

 private:
  struct Source {
    Server* server;
    std::string id = {};  // empty if the URL names it
    bool is_asked = false;
    bool has_failed = false;    // to answer the last question
    bool has_answered = false;  // in this round
  };

  void end_round();
  void learn(const resp::Value& others);
  void on_answers(Source& from, const Result<std::vector<resp::Value>>& answers);

  Asker& asker_;
  ServerSet& servers_;
  const std::string name_;
  std::list<Source> sources_;
  OnVerdict on_verdict_;
  std::vector<std::unique_ptr<Subscriber>> listeners_;
  bool is_in_round_ = false, asks_again_ = false;
  bool is_primary_in_question_ = false;
  std::optional<Verdict> best_;
  std::optional<std::uint64_t> epoch_;  // the highest of all verdicts since that of a majority
};

// The fields of SENTINEL MASTER and its like: a flat list in RESP2, a map in RESP3. Null: absent.
const resp::Value* find_field(const resp::Value& fields, Bytes name);

}  // namespace banyan::client
