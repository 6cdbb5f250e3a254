// Queries and FT.INFO on the keys of this node, for a client or for a coordinator.
#include "dispatch/handlers.h"
#include "node/search/commands/handlers.h"
#include "node/search/search_driver.h"
#include "search/matching/execution.h"
#include "search/requests/parse_request.h"
#include "search/requests/replies.h"

namespace banyan::node {
namespace {

class LocalQuery final : public commands::LongCommand {
 public:
  // `words` are those of the query. With a scope, the reply is a search::Part.
  LocalQuery(commands::Call& call, std::span<const Bytes> words,
             const std::optional<search::Scope>& scope)
      : node_(node_of(call)),
        loop_(dispatch::dispatcher_of(call).host().host_loop()),
        database_(call.db.number()),
        user_(user_name_of(call)),
        index_(words[1]),
        is_part_(scope.has_value()),
        wanted_(scope ? *scope : whole_scope(node_)),
        began_(loop_.precise_now()),
        account_(node_.search().account()),
        execution_(std::make_unique<search::Execution>(
            words, search::Execution::Settings{is_part_, account_, permit_of(call),
                                               search::kWorkOfSlice, defaults_of(call),
                                               [&loop = loop_] { return loop.precise_now(); }})) {
    ++node_.search().queries.running;
  }

  bool needs_keys() const override { return execution_->needs_keys(); }

  bool step(UnixMs now) override {
    // A replica that lacks the memory for two copies drops its data before it loads new ones.
    if (node_.policy().loading) return error_ = Errc::loading, true;
    if (needs_keys() && wanted_.slot_count != 0) scope_ = answerable(node_, wanted_, loop_.now());
    if (needs_keys() && is_part_)
      catalog_ = node_.search().catalog_of(database_).encode_about(index_);
    const Result<bool> is_done =
        execution_->advance(node_.search().indexes_of(database_), scope_, now);
    if (!is_done) error_ = is_done.error();
    if (!is_done || *is_done) return true;
    const Duration timeout =
        execution_->request().timeout.value_or(node_.settings().limits.search_timeout);
    if (timeout == 0us || loop_.precise_now() - began_ < timeout) return false;
    error_.emplace(Errc::custom, execution_->awaits_scan()
                                     ? "TRYAGAIN The index is still being built; FT.INFO shows "
                                       "the progress"
                                     : "Timeout limit was reached");
    return true;
  }

  Result<> write(resp::ReplyWriter& reply) override {
    auto& counts = node_.search().queries;
    Result<> written = is_part_ ? write_part(reply) : write_answer(reply);
    ++counts.ended;
    if (error_ || !written) ++counts.failed;
    counts.microseconds += static_cast<std::uint64_t>((loop_.precise_now() - began_) / 1us);
    end();
    return written;
  }

  std::shared_ptr<void> take_remains() override {
    end();
    return std::move(execution_);
  }

 private:
  void end() { node_.search().queries.running -= std::exchange(has_ended_, true) ? 0 : 1; }

  Result<> write_part(resp::ReplyWriter& reply) {
    search::Found found = error_ ? search::Found() : execution_->take();
    std::string part =
        search::Part{error_ ? scope_.slots : execution_->slots(), catalog_,
                     error_ ? error_->reply_line() : "", found.total, execution_->is_partial()}
            .encode();
    for (const search::tree::Tree& profile : found.profiles)
      search::pack_row(part, search::Row{search::Value::of_tree(profile)});
    found.rows.move_to(part);
    reply.bulk(part);
    return {};
  }

  Result<> write_answer(resp::ReplyWriter& reply) {
    if (error_) return std::unexpected(*error_);
    if (execution_->slots() != wanted_.slots)
      return fail(Errc::custom, "TRYAGAIN This node does not serve all slots at the moment");
    search::Found found = execution_->take();
    found.milliseconds =
        std::chrono::duration<double, std::milli>(loop_.precise_now() - began_).count();
    return node_.search().cursors().answer(reply, execution_->request(), std::move(found), account_,
                                           user_, loop_.now());
  }

  Node& node_;
  Loop& loop_;
  const unsigned database_;
  const std::string user_, index_;
  const bool is_part_;
  const search::Scope wanted_;
  search::Scope scope_ = wanted_;  // those of the slots that the node had in the last slice
  std::string catalog_;            // of the last slice
  const Instant began_;
  const search::Account account_;
  std::unique_ptr<search::Execution> execution_;
  std::optional<Error> error_;
  bool has_ended_ = false;
};

Result<search::Figures> figures_of(commands::Call& call, Bytes name) {
  search::Indexes* const indexes = node_of(call).search().indexes_of(call.db.number());
  search::Index* const index = indexes == nullptr ? nullptr : indexes->find(name);
  if (index == nullptr) return search::unknown_index();
  TRY_DO(permit_of(call)(index->definition(), false));
  std::int64_t work = search::kWorkOfSlice;
  (void)indexes->prepare(*index, call.now(), work);
  return indexes->figures_of(*index);
}

}  // namespace

Result<> run_query(commands::Call& call) {
  if (needs_coordinator(call)) return coordinate(call);
  return call.run_in_slices(std::make_shared<LocalQuery>(call, call.words, std::nullopt));
}

Result<> run_index_info(commands::Call& call) {
  if (needs_coordinator(call)) return coordinate(call);
  TRY(const search::Figures figures, figures_of(call, call.arg(1)));
  const search::Catalog& catalog = node_of(call).search().catalog_of(call.db.number());
  search::write_info(call.reply, *catalog.find_index(call.arg(1)), figures);
  return {};
}

Result<> run_query_part(commands::Call& call) {
  TRY(const search::Scope scope, search::Scope::decode(call.arg(1)));
  node_of(call).search().note_coordinator();
  if (search::is_request(call.arg(2)))
    return call.run_in_slices(std::make_shared<LocalQuery>(call, call.words.subspan(2), scope));
  if (!call.is(2, "FT.INFO")) return fail(Errc::syntax);
  Node& node = node_of(call);
  const Instant now = dispatch::dispatcher_of(call).host().host_loop().now();
  search::Part part{answerable(node, scope, now).slots,
                    node.search().catalog_of(call.db.number()).encode_about(call.arg(3))};
  const Result<search::Figures> figures = figures_of(call, call.arg(3));
  figures ? search::pack_row(part.rows, figures->as_row())
          : void(part.error = figures.error().reply_line());
  call.reply.bulk(part.encode());
  return {};
}

}  // namespace banyan::node
