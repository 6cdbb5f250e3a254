// Servers: sends commands to a deployment of any shape, for a thread that may wait.
//
// Threads   One thread, which must not be that of the main loop. The Routers run on that loop.
// Failure   An answer is an error if its request got no reply. Errors of a server are replies.
#pragma once

#include <future>
#include <list>
#include <map>

#include "changes/changed_keys.h"
#include "changes/replies.h"

namespace banyan::backup {

class Servers {
 public:
  static constexpr Duration kQuestionTimeout = 3s, kFailoverTimeout = 30s;

  struct Request {
    changes::Key key{};  // which chooses the server and the database
    changes::Questions commands{};
    bool may_repeat = false, is_transaction = false;
    Duration timeout = kFailoverTimeout;
    std::optional<client::Place> place{};  // instead of that of the key
  };
  struct Answer {
    Result<changes::Replies> replies{};
    Address server{};

    // Returns the first error, also from within a transaction, or an empty string.
    std::string error() const;
  };
  using Answers = std::vector<Answer>;

  Servers(Env& env, client::Deployment deployment)
      : env_(env), deployment_(std::move(deployment)) {}
  ~Servers();
  Servers(const Servers&) = delete;
  Servers& operator=(const Servers&) = delete;

  const client::Deployment& deployment() const { return deployment_; }

  // No other call may be made until the answers are there.
  std::future<Answers> start(std::vector<Request> requests);
  Answers send(std::vector<Request> requests) { return start(std::move(requests)).get(); }
  Answer send_one(Request request);
  Result<Answers> send_to_each_primary(const Request& request);
  // These two are for commands that change nothing.
  Result<resp::Value> ask(std::initializer_list<Bytes> words);
  Result<Answers> ask_each_primary(std::initializer_list<Bytes> words);

 private:
  void route(Request& request, std::move_only_function<void(Answer)> done);

  Env& env_;
  const client::Deployment deployment_;
  // These belong to the main loop.
  std::map<std::int64_t, client::Router> routers_;  // by database
  std::list<changes::RoutedLine> lines_;
};

inline changes::Questions one_command(std::initializer_list<Bytes> words) {
  return std::move(changes::Questions().add(words));
}

}  // namespace banyan::backup
