#include "node/search/commands/purge.h"

#include "dispatch/admission.h"
#include "dispatch/handlers.h"
#include "node/clients/deferred.h"
#include "node/clients/slices.h"
#include "node/families.h"
#include "node/search/commands/handlers.h"
#include "node/search/search_driver.h"

namespace banyan::node {
namespace {

class Purge : public std::enable_shared_from_this<Purge> {
 public:
  Purge(Node& node, Loop& loop, const commands::CommandSpec& spec, unsigned database, Bytes name,
        std::optional<search::Scope> scope, AfterPurge after)
      : node_(node),
        loop_(loop),
        spec_(spec),
        database_(database),
        name_(name),
        definition_(node_.search().catalog_of(database_).find(name)->definition),
        scope_(scope.value_or(search::Scope{kClusterSlots, 0, ~search::Slots()})),
        is_part_(scope.has_value()),
        after_(std::move(after)),
        checks_homes_(!node_.policy().other_homes.empty()) {}

  // Returns true after the end.
  bool run_slice(commands::Context& context) {
    const Result<bool> is_done = delete_some(context);
    if (is_done && !*is_done) return false;
    outcome_ = is_done ? after_(context, scope_.slots) : std::unexpected(is_done.error());
    return true;
  }

  Result<> write(resp::ReplyWriter& reply) const {
    if (!outcome_) return std::unexpected(outcome_.error());
    is_part_ ? reply.bulk(*outcome_) : reply.simple(*outcome_);
    return {};
  }

  // Other workers get as much time between two slices as a slice takes.
  void go_on_later(const std::optional<DeferredReply>& client, Duration pause) {
    (void)loop_.call_after(pause, [self = shared_from_this(), client] { self->go_on(client); });
  }

 private:
  void go_on(const std::optional<DeferredReply>& client) {
    Worker& worker = client ? *client->worker : node_.main_worker();
    const Worker::Inside inside(worker);
    dispatch::Dispatcher& dispatcher = worker.dispatcher();
    bool waits = false, has_ended = false;
    dispatcher.change_alone([&] {
      const dispatch::Policy& policy = node_.policy();
      const Instant now = loop_.now();
      const Result<> admitted = dispatch::admit_by_policy(
          policy, session_,
          {.spec = spec_, .now = now, .lease_is_over = policy.lease.is_over(now)});
      if (!admitted) return outcome_ = std::unexpected(admitted.error()), void(has_ended = true);
      waits = dispatch::is_paused(policy, session_, spec_) || policy.lag_lease.is_over(now);
      if (waits) return;
      dispatcher.change(node_.keyspace().all_partitions(), [&] {
        has_ended = run_slice(dispatcher.context());
        dispatcher.log_effects(database_);
      });
    });
    if (!has_ended)
      return go_on_later(client, waits ? 10ms : node_.keyspace().is_threaded() ? 1ms : 0ms);
    if (!client) return;
    if (is_there(*client)) {
      commands::Session& session = worker.find(client->id)->session();
      session.shows_data = true;
      session.last_write_offset = node_.log().next().bytes();  // for WAIT
    }
    answer_here(*client, [&](resp::ReplyWriter& reply) {
      if (const Result<> written = write(reply); !written) reply.error(written.error());
    });
  }

  Result<bool> delete_some(commands::Context& context) {
    const search::Catalog::Entry* const entry = node_.search().catalog_of(database_).find(name_);
    if (entry == nullptr || entry->definition != definition_)
      return fail(Errc::custom, "TRYAGAIN The index was changed while its keys were being deleted");
    search::Indexes& indexes = *node_.search().indexes_of(database_);
    search::Index& index = *indexes.find(name_);
    std::int64_t work = search::kWorkOfSlice;
    if (index.has_failed()) return fail(Errc::custom, index.build->failure->error);
    if (index.build) indexes.scan_for(index, context.now, work);
    if (index.build || !indexes.prepare(index, context.now, work)) return false;
    // The new owner of a slot that is leaving could not repeat deletions in other slots.
    if (is_part_)
      scope_.slots =
          answerable(node_, scope_, loop_.now()).slots & ~node_.shared().routes.map().leaving;
    commands::Database database(context, database_);
    for (const search::DocumentTable& all = index.documents(); next_ < all.end(); ++next_, --work) {
      if (work <= 0) return false;
      if (all.is_live(next_) && all.at(next_).is_within(scope_))
        TRY_DO(visit(database, index, std::string(all.at(next_).key()), work));
    }
    next_ = 0;
    return !std::exchange(checks_homes_, false);
  }

  Result<> visit(commands::Database& database, const search::Index& index, const std::string& text,
                 std::int64_t& work) const {
    const store::Key key = database.key(text);
    TRY_DO(dispatch::admit_at_home(node_.policy(), session_, spec_, {&key, 1}));
    work -= 20;
    if (checks_homes_) return {};
    work -= index.work_of_removal(next_);
    if (!database.erase(key)) return {};
    database.changed(key, commands::EventKind::generic, "del");
    database.context().effects.instead({"DEL", text});
    return {};
  }

  Node& node_;
  Loop& loop_;
  const commands::CommandSpec& spec_;
  const commands::Session session_{.authenticated = true};  // the client's may end first
  const unsigned database_;
  const std::string name_;
  const std::shared_ptr<const search::Definition> definition_;
  search::Scope scope_;  // it never has the slot map of sharded groups
  const bool is_part_;
  const AfterPurge after_;
  bool checks_homes_;  // the first pass deletes nothing
  search::DocId next_ = 0;
  Result<std::string> outcome_;
};

}  // namespace

Result<> purge_index(commands::Call& call, Bytes name, std::optional<search::Scope> scope,
                     AfterPurge after) {
  const auto purge = std::make_shared<Purge>(
      node_of(call), dispatch::dispatcher_of(call).host().host_loop(), call.spec, call.db.number(),
      name, std::move(scope), std::move(after));
  while (!purge->run_slice(call.db.context())) {
    if (call.session.kind != commands::SessionKind::normal || must_not_wait(call)) continue;
    TRY(const DeferredReply client, defer_reply(call));
    purge->go_on_later(client, 0ms);
    return {};
  }
  return purge->write(call.reply);
}

void purge_unasked(Node& node, unsigned database, Bytes name, AfterPurge after) {
  const commands::CommandSpec& spec =
      *std::ranges::find(search_commands(), "ft.dropindex", &commands::CommandSpec::name);
  std::make_shared<Purge>(node, node.main_worker().loop(), spec, database, name, std::nullopt,
                          std::move(after))
      ->go_on_later(std::nullopt, 0ms);
}

}  // namespace banyan::node
