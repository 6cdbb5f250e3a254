// Servers: sends commands to a deployment of any shape, for a thread that may wait.
//
// Threads   One thread, which must not be that of the main loop. The Routers run on that loop.
// Failure   A batch fails if one of its commands got no reply. Errors of a server are replies.
#pragma once

#include <future>
#include <list>
#include <map>

#include "changes/questions.h"

namespace banyan::backup {

class Servers {
 public:
  struct Request {
    unsigned database = 0;
    std::optional<std::string> key{};  // without one, it goes to each primary
    std::string command{};
    bool may_repeat = false;
    Duration timeout = 30s;  // which allows for a failover
  };
  // The replies to each request. A request for each primary may have several.
  using Answers = std::vector<changes::Replies>;

  Servers(Env& env, client::Deployment deployment)
      : env_(env), deployment_(std::move(deployment)) {}
  ~Servers();
  Servers(const Servers&) = delete;
  Servers& operator=(const Servers&) = delete;

  // Only one batch may be under way. A request for each primary needs an earlier batch in its
  // database, from which the Router learns the primaries.
  std::future<Result<Answers>> start(std::vector<Request> requests);
  Result<resp::Value> ask(std::initializer_list<Bytes> words);

 private:
  void send(Request& request, std::size_t index);
  void count_answer();

  Env& env_;
  const client::Deployment deployment_;
  // These belong to the main loop.
  std::map<unsigned, client::Router> routers_;  // by database
  std::list<changes::RoutedLine> lines_;
  std::promise<Result<Answers>> promise_;
  Result<Answers> answers_;
  std::size_t awaited_ = 0;
};

// Asks the deployment whether it is a cluster or consists of sharded groups, because a URL that
// names one of their servers does not say so. It fails if no server answers.
Result<client::Deployment> find_shape(Env& env, client::Deployment deployment);

}  // namespace banyan::backup
