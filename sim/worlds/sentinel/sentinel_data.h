// DataNode: a data server as Sentinels see it, without its data: roles, offsets, INFO, and the
// commands that Sentinels send.
//
// Vocabulary   The *source* is the server that it follows; none: it is a primary. Its data are a
//              history (replid) and an offset in it. A *blank* start is that of a new container: no
//              data, and its original role. It *acknowledges* if it would accept a write now. With
//              leases, it behaves like a Banyan server.
// Threads      None.
#pragma once

#include <memory>
#include <optional>

#include "protocols/replication/leadership.h"
#include "protocols/sentinel/types.h"
#include "sim/worlds/sentinel/sentinel_wires.h"

namespace banyan::sim {

class DataNode final : public Service {
 public:
  using All = std::vector<std::unique_ptr<DataNode>>;

  // `lease`: its length; 0: none.
  DataNode(Scheduler& scheduler, Wires& wires, Rng& rng, HostId host, std::optional<HostId> source,
           Duration lease);

  void start(bool is_blank);
  void stop();
  // A moment of replication, or of writes.
  void live(const All& all);

  void on_words(WireId wire, const Words& words) override;
  void on_wire_closed(WireId wire) override;

  HostId host() const { return host_; }
  std::optional<HostId> source() const { return source_; }
  std::int64_t offset() const { return offset_; }
  bool is_linked() const { return is_linked_; }
  bool acknowledges() const;
  const replication::Leadership& leadership() const { return leadership_; }
  // Its lease is what the last primary gave it with the role.
  bool is_heir() const { return scheduler_.now() < heir_until_; }
  int priority = 100;
  std::uint64_t role_changes = 0;  // that were ordered

 private:
  std::string info() const;
  resp::Value run(WireId wire, const Words& words);
  resp::Value publish(const Words& words);
  resp::Value hear_lease(const Words& words);
  bool is_in_doubt() const;
  void follow(std::optional<HostId> source);
  void hand_over(const All& all);
  std::string new_id();

  Scheduler& scheduler_;
  Wires& wires_;
  Rng& rng_;
  const HostId host_;
  const std::optional<HostId> first_source_;
  std::optional<HostId> source_;
  std::optional<HostId> heir_;  // gets the role as soon as it has everything
  std::string run_id_, replid_;
  std::int64_t offset_ = 0;
  bool is_linked_ = false;
  replication::Leadership leadership_;
  Instant heir_until_{};
  std::optional<Instant> linked_at_;  // nullopt: never in this life
  std::vector<HostId> replicas_;
  std::map<WireId, std::vector<Words>> transactions_;
  std::set<WireId> subscribers_;
};

sentinel::Address address_of(HostId host, int port = 6379);
HostId host_of(const sentinel::Address& address);

}  // namespace banyan::sim
