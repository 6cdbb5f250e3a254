// Fetcher: lets a worker's clients wait for the disk with the cold values, without holding the
// worker or a lock.
//
// How it works A command that needs a cold value does not run, and its input stays unconsumed. The
//              records for it and for the rest of its batch are read together, and go into the
//              client's session. The command is then parsed and judged anew. A writer waits in the
//              same way while the disk makes room in memory. The records that are being read take
//              memory too, so beyond a limit the clients first wait in a *line*.
// Invariants   The client owns its records, so nothing can take them away before they are used. A
//              command waits at most kRoundsMax times, and then reads what it still lacks itself.
// Threads      One per Dispatcher, used by its thread only, inside the gate. Shared::cold_disk must
//              not be null.
// Failure      A command whose record cannot be read is refused before it has run.
#pragma once

#include <map>

#include "dispatch/batch.h"
#include "dispatch/cold_keys.h"
#include "dispatch/host.h"
#include "dispatch/shared.h"

namespace banyan::dispatch {

class Fetcher {
 public:
  Fetcher(Shared& shared, Host& host, const Batch& batch, const commands::Context& context,
          unsigned worker)
      : shared_(shared), host_(host), batch_(batch), context_(context), worker_(worker) {}

  // Returns whether a request outside a transaction needs nothing from the disk. The caller has its
  // hold.
  bool has_values(const commands::Session& session, const Request& request) const;
  // Returns true if the client must wait now. The caller holds no locks.
  Result<bool> fetch(commands::Session& session, const Request& request);
  void await_room(commands::Session& session);

  // The writers may go on.
  void on_room();
  // Refuses the commands that are waiting for records.
  void give_up(const Error& error);

 private:
  static constexpr unsigned kRoundsMax = 2;
  static constexpr std::size_t kAheadBytesMax = 1024UL * 1024;  // for the rest of a batch

  using Fetched = std::shared_ptr<commands::FetchedValues>;
  struct InLine {
    std::uint64_t client;
    Fetched fetched;
    std::size_t bytes;
  };

  void add(ColdKeys& keys, const commands::Session& session, const Request& request) const;
  void add_rest_of_batch(ColdKeys& keys, const Request& request) const;
  Fetched begin_wait(commands::Session& session, const ColdKeys& keys, unsigned rounds_left);
  // Returns false if the client is no longer waiting for `fetched`.
  bool end_wait(std::uint64_t client, const Fetched& fetched);
  void start(commands::Session& session, const Request& request, ColdKeys& keys, unsigned rounds);
  void advance_line();

  Shared& shared_;
  Host& host_;
  const Batch& batch_;
  const commands::Context& context_;
  const unsigned worker_;
  std::map<std::uint64_t, Fetched> readers_;  // by client
  std::map<std::uint64_t, InLine> line_;      // by ticket
  std::uint64_t tickets_ = 0;
  std::size_t bytes_in_flight_ = 0;
  std::vector<std::uint64_t> writers_;
};

}  // namespace banyan::dispatch
