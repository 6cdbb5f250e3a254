// ShardForTest: a keyspace with indexes, and without a server.
#pragma once

#include "commands/harness.h"
#include "commands/keys/families.h"
#include "search/matching/execution.h"

namespace banyan::search {

class ShardForTest : public commands::Harness {
 public:
  ShardForTest() : Harness(keys::data_families()) {}

  Indexes& indexes() {
    store::TableSet& tables = keyspace.database(0);
    if (tables.observer() == nullptr)
      tables.set_observer(std::make_unique<Indexes>(
          keyspace, tables,
          Indexes::Host{has_work_, std::make_shared<store::TransferMemory>(),
                        [this] { return find_room(); }}));
    return *Indexes::of(tables);
  }
  Result<> define(const Words& words) {
    TRY(const Change change, plan_change(indexes().catalog(), views_of(words), context.now));
    (void)indexes().merge(change.entries, {.now = context.now});
    return {};
  }
  std::string send(const Words& words) { return run(views_of(words)); }

  static Execution::Settings settings(bool is_part = false, std::int64_t work = kWorkOfSlice) {
    return {is_part, {64 << 20}, [](const Definition&, bool) { return Result<>(); }, work};
  }
  // Calls `between` whenever the query would let other clients run.
  template <class Between>
  Result<Found> query(Execution& execution, const Scope& scope, const Between& between) {
    while (true) {
      TRY(const bool is_done, execution.advance(&indexes(), scope, context.now));
      if (is_done) return execution.take();
      between();
    }
  }
  Result<Found> query(const Words& words) {
    Execution execution(views_of(words), settings());
    return query(execution, {}, [] {});
  }

  std::function<Room()> find_room = [] { return Room(); };

 private:
  std::atomic<bool> has_work_ = false;
};

}  // namespace banyan::search
