// DataNode: a data server as Sentinels see it, without its data: roles, offsets, INFO, and the
// commands that Sentinels send.
//
// Vocabulary   The *source* is the server that it follows; none: it is a primary. Its data are a
//              history (replid) and an offset in it. A *blank* start is that of a new container: no
//              data, and its original role. It *acknowledges* if it would accept a write now. One
//              of *ours* behaves like a Banyan server, any other like a Redis. The *marker* stands
//              for one write, which the world follows through copies and restarts.
// Threads      None.
#pragma once

#include <memory>
#include <optional>

#include "protocols/replication/leadership.h"
#include "protocols/replication/safekeeping.h"
#include "protocols/sentinel/types.h"
#include "sim/worlds/sentinel/sentinel_wires.h"

namespace banyan::sim {

class DataNode final : public Service {
 public:
  using All = std::vector<std::unique_ptr<DataNode>>;

  struct Make {
    bool is_ours = false;
    Duration lease{};  // 0: none
  };
  // `stranger`: the primary of another group gets the address. The next start is the member's.
  enum class Start : std::uint8_t { as_it_was, blank, from_snapshot, stranger };

  DataNode(Scheduler& scheduler, Wires& wires, Rng& rng, HostId host, std::optional<HostId> source,
           Make make);

  void start(Start how);
  void stop();
  void save() { snapshot_ = data_; }
  void write_marker(std::uint64_t marker);
  // A moment of replication, or of writes.
  void live(const All& all);

  void on_words(WireId wire, const Words& words) override;
  void on_wire_closed(WireId wire) override;

  HostId host() const { return host_; }
  std::optional<HostId> source() const { return source_; }
  std::int64_t offset() const { return data_.history.line.back().offset; }
  std::uint64_t marker() const { return data_.marker; }
  bool refuses_copy() const { return safekeeping_.refusal().has_value(); }
  bool is_linked() const { return is_linked_; }
  bool acknowledges() const;
  const replication::Leadership& leadership() const { return leadership_; }
  // Its lease is what the last primary gave it with the role.
  bool is_heir() const { return scheduler_.now() < heir_until_; }
  int priority = 100;
  bool is_behind_proxy = false;    // of TCP, on its own machine
  bool is_idle = false;            // no client writes
  std::uint64_t role_changes = 0;  // that were ordered

 private:
  struct Data {
    quorum::History history;
    std::uint64_t marker = 0;
  };
  struct Absent {  // the member, while a stranger has its address
    Data data;
    std::optional<HostId> source;
  };

  Data fresh_data();
  void write(std::int64_t bytes);
  void begin_history(bool is_promotion);
  bool may_copy(DataNode& from);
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
  const bool is_ours_;
  std::string run_id_;
  Data data_, snapshot_;
  std::optional<Absent> absent_;
  replication::Safekeeping safekeeping_;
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
