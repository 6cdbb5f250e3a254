// BlockedRequest: a copy of a blocking command, whose timeout counts down across its attempts.
//
// Threads   Only the worker's thread uses it.
#pragma once

#include <string>
#include <vector>

#include "programs/proxy/core/client.h"

namespace banyan::proxy {

// However short its timeout is, a command gets this much time to reach a server and check its keys.
constexpr Duration kShortestSearch = 1s;

class BlockedRequest {
 public:
  // Requires that the command has a timeout. An invalid one counts as none.
  BlockedRequest(const Request& request, Instant now);

  const client::CommandFacts& facts() const { return facts_; }
  std::vector<Bytes> words() const { return {words_.begin(), words_.end()}; }
  const std::string& word(std::size_t index) const { return words_[index]; }
  void set_word(std::size_t index, Bytes text) { words_[index] = text; }
  Instant deadline() const { return deadline_; }  // Instant::max() if there is none
  void set_time_left(Instant now);

  // Returns the command to the client's input, with the time that is left. `pending` is the reply
  // that was reserved for it, and is given up.
  void put_back(Client& client, PendingReply& pending);

 private:
  bool reads_streams() const { return !facts_.keyword.empty(); }

  const client::CommandFacts& facts_;
  std::vector<std::string> words_;
  const std::size_t timeout_at_;  // an index into `words_`
  Instant deadline_ = Instant::max();
};

}  // namespace banyan::proxy
