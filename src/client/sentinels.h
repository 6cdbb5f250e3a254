// Sentinels: asks the Sentinels of a group which server is its primary.
//
// How it works  All Sentinels are asked at once. Among those that reply in time, the one with the
//               highest epoch wins. A Sentinel that has failed to reply is not waited for until it
//               replies again. A +switch-master message only triggers an immediate round.
//               Sentinels that the URL does not name are *learned* from the others. They are asked
//               only while the primary is in question or no named Sentinel replies. Their replies
//               count only if they have the expected id, since the address may have been reused.
// Threads       Only the event loop's thread.
// Failure       While no Sentinel replies, there is no report.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/asker.h"
#include "client/server_set.h"
#include "client/subscriber.h"

namespace banyan::client {

class Sentinels {
 public:
  struct Report {
    Address primary;
    std::uint64_t epoch = 0;
    std::vector<Address> replicas;
    bool is_of_majority = false;  // most of the Sentinels that the URL names know no higher epoch
  };
  using OnReport = std::function<void(const std::optional<Report>&)>;

  // The object must not outlive `servers` and `asker`.
  Sentinels(Asker& asker, ServerSet& servers, const Origin& origin, OnReport on_report);

  void set_primary_in_question(bool on) { is_primary_in_question_ = on; }
  const std::string& group() const { return name_; }
  std::vector<Server*> named() const;  // the Sentinels that the URL names
  std::string identity() const;        // see KnownTopology
  std::vector<KnownTopology::Sentinel> learned() const;
  void add_learned(const KnownTopology::Sentinel& sentinel);
  // Starts a round. If one is already running, another round follows it.
  void ask();
  // Subscribes to the +switch-master messages of the Sentinels.
  void listen(Loop& loop, const Login& login);

 private:
  struct Source {
    Server* server;
    std::string id = {};  // empty if the URL names it
    bool is_asked = false;
    bool has_failed = false;    // it did not answer the last question
    bool has_answered = false;  // in this round
  };

  void end_round();
  void learn(const resp::Value& others);
  void on_answers(Source& from, const Result<std::vector<resp::Value>>& answers);

  Asker& asker_;
  ServerSet& servers_;
  const std::string name_;
  std::list<Source> sources_;
  OnReport on_report_;
  std::vector<std::unique_ptr<Subscriber>> listeners_;
  bool is_in_round_ = false, asks_again_ = false;
  bool is_primary_in_question_ = false;
  std::optional<Report> best_;
  // The highest epoch that was reported since the last report of a majority.
  std::optional<std::uint64_t> epoch_;
};

// Returns a field from the reply to SENTINEL MASTER or a similar command, or null if it is absent.
// The reply is a flat list in RESP2 and a map in RESP3.
const resp::Value* find_field(const resp::Value& fields, Bytes name);

}  // namespace banyan::client
