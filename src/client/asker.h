// Asker: the interface through which the parts of a Router send commands of their own to a server.
//
// Vocabulary   A *question* is such an internal command, or several that are sent together. It goes
//              to one given server, is written at once, is never retried and is not counted as
//              traffic.
// Threads      Only the event loop's thread.
// Failure      The callback receives an error if the server cannot be reached or is too slow.
//              Error replies of the server are ordinary answers.
// Callbacks    The callback never runs inside a call to the Asker. It runs once, unless the Router
//              is destroyed first.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "client/link.h"

namespace banyan::client {

class Asker {
 public:
  // Receives the replies to all commands of a question, in their order.
  using OnAnswers = std::move_only_function<void(Result<std::vector<resp::Value>>)>;

  void ask(Server& server, const std::vector<Words>& commands, OnAnswers on_answers) {
    ask_within(kUsualTimeout, server, commands, std::move(on_answers));
  }
  virtual void ask_within(Duration timeout, Server& server, const std::vector<Words>& commands,
                          OnAnswers on_answers) = 0;

 protected:
  ~Asker() = default;

 private:
  static constexpr Duration kUsualTimeout = 500ms;
};

}  // namespace banyan::client
