// Wire: sends commands to members and waits for the replies, so that the caller can be sequential
// code. The programs wait on a thread beside the loop, and the simulator on a fiber.
//
// Threads   The caller's, which is not the loop's.
// Failure   A call that gets no replies has an error. Its commands may have run.
#pragma once

#include "operations/caller.h"

namespace banyan::deploy {

// Runs a piece of work on the loop, and returns when the work has called `done`.
using Await = std::function<void(std::move_only_function<void(Task done)> work)>;

inline bool is_wrong_password(Bytes error) { return error.contains("WRONGPASS"); }

class Wire {
 public:
  // Its commands are sent in one piece, so a member runs all of them even if the caller is killed.
  struct Call {
    std::string address;
    std::vector<client::Words> commands;
  };
  using Replies = Result<std::vector<resp::Value>>;

  Wire(Loop& loop, Await await) : loop_(loop), await_(std::move(await)) {}

  // Makes later calls log in as the internal user. A call whose password is refused is made again
  // with each of the `earlier` ones.
  void log_in(std::string password, bool is_encrypted, std::vector<std::string> earlier = {});
  // Makes all calls at the same time, each on a new connection.
  std::vector<Replies> call(const std::vector<Call>& calls);
  // Makes the calls one after the other, and stops at the first error.
  Result<> order(const std::vector<Call>& calls);
  void pause(Duration length);
  Instant now();

 private:
  std::vector<Replies> call_with(const std::string& password, const std::vector<Call>& calls);

  Loop& loop_;
  const Await await_;
  std::vector<std::string> passwords_ = {""};
  bool is_encrypted_ = false;
};

}  // namespace banyan::deploy
