// ClientCensus: the figures of one worker's clients for INFO. A count looks only at the clients
// that have been active since the previous one, so idle clients cost nothing.
//
// Invariants   A connection is *listed* from the moment when it runs a command or gets output,
//              until a count finds it without input and output. The sum has the shares of all
//              connections as they were last counted.
// Threads      The worker's own, or any that is alone on the node.
#pragma once

#include <cstddef>
#include <unordered_set>

namespace banyan::node {

class Connection;

class ClientCensus {
 public:
  struct Share {
    std::size_t clients = 0, blocked = 0, subscribed = 0, watching = 0, memory_bytes = 0;
  };
  // What each connection keeps for the census.
  struct Record {
    bool is_listed = false;
    Share share;
  };
  struct Totals {
    Share sum;
    std::size_t input_max = 0, output_max = 0, shared_bytes = 0;  // of the listed connections
  };

  void list(Connection& connection);
  // Works like list(), but costs one comparison for a connection that is listed already.
  void note_activity(Connection& connection, const Record& its_record) {
    if (!its_record.is_listed) [[unlikely]]
      list(connection);
  }
  void forget(Connection& connection);
  Totals count();

 private:
  void replace_share(Record& record, const Share& share);

  std::unordered_set<Connection*> listed_;
  Share sum_;
};

}  // namespace banyan::node
