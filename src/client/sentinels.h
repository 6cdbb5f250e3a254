// Sentinels: asks the Sentinels of a group which server is its primary.
//
// How it works  All are asked at once; of those that answer in time, the one with the highest epoch
//               is right. One that has failed to answer is not waited for until it has answered
//               again. Their messages of a switch only make us ask at once.
// Threads       The loop's.
// Failure       While no Sentinel answers there is no verdict.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/asker.h"
#include "client/subscriber.h"

namespace banyan::client {

class Sentinels {
 public:
  struct Verdict {
    Address primary;
    std::uint64_t epoch = 0;
    std::vector<Address> replicas;
  };
  using OnVerdict = std::function<void(const std::optional<Verdict>&)>;

  // `name` is the group's. Must not outlive the servers and `asker`.
  Sentinels(Asker& asker, std::string name, const std::vector<Server*>& servers,
            OnVerdict on_verdict);

  // One round at a time: a call during one is followed by another round.
  void ask();
  // From now on, messages of a switch are listened to.
  void listen(Loop& loop, const Login& login);

 private:
  struct Source {
    Server* server;
    bool is_asked = false;
    bool has_failed = false;  // to answer the last question
  };

  void on_answers(Source& from, const Result<std::vector<resp::Value>>& answers);

  Asker& asker_;
  const std::string name_;
  std::vector<Source> sources_;  // never resized after the constructor
  OnVerdict on_verdict_;
  std::vector<std::unique_ptr<Subscriber>> listeners_;
  bool is_in_round_ = false, asks_again_ = false;
  std::optional<Verdict> best_;
};

// The fields of SENTINEL MASTER and its like: a flat list in RESP2, a map in RESP3. Null: absent.
const resp::Value* find_field(const resp::Value& fields, Bytes name);

}  // namespace banyan::client
