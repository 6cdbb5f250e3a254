// Transactions: what a worker's clients gather behind MULTI, and how EXEC runs it: as one command,
// under the union of all holds, with one reply and one block of the log.
//
// Vocabulary   A *part* of the reply is a command's that is answered later, elsewhere: the whole
//              reply waits for it.
// Threads      One per worker, inside the gate.
#pragma once

#include "commands/keys.h"
#include "dispatch/client_state.h"
#include "dispatch/invalidations.h"
#include "dispatch/runner.h"

namespace banyan::dispatch {

class Transactions {
 public:
  Transactions(Shared& shared, Runner& runner, MessageDelivery& message_delivery,
               Invalidations& invalidations)
      : shared_(shared),
        runner_(runner),
        message_delivery_(message_delivery),
        invalidations_(invalidations) {}

  // `apart`: words in blobs of their own, which are taken.
  // `flags`: what it does, where a script says that.
  static void queue(ClientState& state, const commands::Found& found, std::span<const Bytes> words,
                    commands::Flag flags, std::span<BlobPtr> apart = {});

  // What EXEC must hold, and more that it needs to know when it runs.
  struct Plan {
    store::LockSet locks;
    bool alone = false;
    bool may_follow_links = false;  // it needs all locks if the server has a time series
    std::vector<store::Key> keys;
    std::vector<std::size_t> key_counts;  // by command
  };
  const Plan& plan(const Transaction& transaction);
  // EXEC, under what the plan says and the locks of what is watched.
  Result<> exec(commands::Call& call);
  bool is_running() const { return reply_ != nullptr; }

  // The command being run is a part: returns its number, from 1.
  std::size_t begin_part() {
    parts_.push_back(reply_->size());
    return parts_.size();
  }
  // True when that was the last part: the whole reply is then in `output`.
  static bool fill_part(ClientState& state, std::size_t part, std::string text,
                        resp::Output& output);

 private:
  void run(commands::Session& session, Transaction& transaction, resp::Output& output);
  void part_reply(commands::Session& session, std::size_t reply_begin, resp::Output::Mark mark,
                  resp::Output& output);

  Shared& shared_;
  Runner& runner_;
  MessageDelivery& message_delivery_;
  Invalidations& invalidations_;
  Plan plan_;
  resp::Output* reply_ = nullptr;   // of the transaction being run
  std::vector<std::size_t> parts_;  // where in it the parts belong
};

}  // namespace banyan::dispatch
