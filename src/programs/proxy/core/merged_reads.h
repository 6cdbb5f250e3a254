// MergedReads: sends identical reads that arrive in one turn of a worker as a single request.
//
// How it works  A read is *gathered* here instead of being given to its Router. At the end of the
//               turn, when the Router would have written it anyway, each distinct read is started.
// Invariants    A read joins only one that has not been sent, so its reply is no older than the
//               request. Only reads for the same Router are merged, and thus for the same user,
//               database and protocol. A gathered read is its client's only request in progress.
//               The Router keeps it in order only with the requests of the first client, so the
//               other clients' later requests wait for the reply.
// Threads       Only the worker's thread uses it.
// Failure       All clients of a read get its failure.
#pragma once

#include <array>
#include <vector>

#include "client/make_command.h"
#include "programs/proxy/core/pending_reply.h"
#include "programs/proxy/core/request.h"

namespace banyan::proxy {

class MergedReads {
 public:
  // Returns true for a small read of one key that the Router would pass on unchanged.
  static bool accepts(const Request& request) {
    const client::CommandFacts* const facts = request.facts;
    return facts != nullptr && facts->is_readonly && facts->first_key == 1 &&
           facts->last_key == 0 && !facts->has_many_keys() && !facts->blocks &&
           request.words.size() > 1 && !request.raw.empty() && request.raw.size() <= kBytesMax &&
           !facts->name.ends_with("scan");
  }

  // Requires accepts(), and that `reply` holds up its client's later requests.
  void gather(client::Router& router, const Request& request, const client::CallOptions& options,
              PendingReply& reply);
  // The worker calls this at the end of each turn, before it flushes the Routers.
  void start_all();

 private:
  static constexpr std::size_t kBytesMax = 512;

  struct Read {
    client::Router* router = nullptr;
    client::Command command = {};
    PendingReply* first = nullptr;
    std::vector<PendingReply*> others = {};
  };

  std::vector<Read> reads_;  // those after the first `count_` are kept for their buffers
  std::size_t count_ = 0;
  // For the hash of a request, the index of the last read that had it. It may be outdated.
  std::array<std::uint32_t, 256> latest_{};
};

}  // namespace banyan::proxy
