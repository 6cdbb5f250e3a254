// The commands that find time series by their labels, for a client or for a coordinator.
#include "data/time_series/queries/answer.h"
#include "dispatch/handlers.h"
#include "node/families.h"
#include "node/search/commands/handlers.h"
#include "node/search/commands/series_capture.h"
#include "node/search/search_driver.h"

namespace banyan::node {

using namespace commands;

namespace {

class LocalLabelQuery final : public LongCommand {
 public:
  // `words` are those of the query. With a scope, the reply is a search::Part.
  LocalLabelQuery(Call& call, std::span<const Bytes> words,
                  const std::optional<search::Scope>& scope)
      : node_(node_of(call)),
        loop_(dispatch::dispatcher_of(call).host().host_loop()),
        db_(call.db),
        wanted_(scope ? *scope : whole_scope(node_)),
        permit_(key_permit_of(call)),
        state_(std::make_shared<State>(
            std::make_shared<SeriesCapture>(node_.keyspace(), call.db.number(), words),
            search::Holding(node_.search().account()))) {
    if (!scope) state_->answer.emplace(state_->capture->query(), call.reply.protocol());
  }

  bool needs_keys() const override { return !is_captured_; }

  bool step(UnixMs now) override {
    std::int64_t work = time_series::kWorkOfSlice;
    if (!is_captured_ && node_.policy().loading) return error_ = Errc::loading, true;
    if (!is_captured_) capture(now, work);
    if (!is_captured_) return false;
    const Result<bool> is_done = compute(work);
    if (!is_done) error_ = is_done.error();
    return !is_done || *is_done;
  }

  Result<> write(resp::ReplyWriter& reply) override {
    const search::Slots& slots = state_->capture->scope().slots;
    if (!state_->answer) {
      std::string part = search::Part{slots, "", error_ ? error_->reply_line() : ""}.encode();
      reply.bulk(error_ ? part : part.append(state_->packed));
      return {};
    }
    if (error_) return std::unexpected(*error_);
    if (slots != wanted_.slots)
      return fail(Errc::custom, "TRYAGAIN This node does not serve all slots at the moment");
    state_->answer->write(reply);
    return {};
  }

  std::shared_ptr<void> take_remains() override { return std::move(state_); }

 private:
  struct State {
    std::shared_ptr<SeriesCapture> capture;
    search::Holding holding;
    time_series::Finder finder{capture->query()};
    std::optional<time_series::Answer> answer = {};
    std::string packed = {};  // the findings for a coordinator
  };

  // The first slice may only have a shared read, under which it cannot leave watchers.
  void capture(UnixMs now, std::int64_t& work) {
    SeriesCapture& it = *state_->capture;
    const bool may_watch = std::exchange(has_stepped_, true);
    if (must_begin_)
      it.begin(wanted_.slot_count == 0 ? wanted_ : answerable(node_, wanted_, loop_.now()), now,
               it.query().range.wants_latest ? &db_ : nullptr);
    const SeriesCapture::State state = it.advance(work, may_watch);
    is_captured_ = state == SeriesCapture::State::complete;
    must_begin_ = !may_watch || state == SeriesCapture::State::replaced;
  }

  Result<bool> compute(std::int64_t& work) {
    State& it = *state_;
    auto& partitions = it.capture->views();
    const bool shows_samples = it.capture->query().kind != time_series::LabelQuery::Kind::names;
    while (work > 0 && !partitions.empty()) {
      std::vector<time_series::View>& views = partitions.back();
      if (views.empty()) {
        partitions.pop_back();
      } else if (auto finding = it.finder.advance(views.back(), work)) {
        if (shows_samples && permit_) TRY_DO(permit_(views.back().identity().name()));
        it.answer ? it.answer->add(*std::move(finding)) : pack_finding(it.packed, *finding);
        views.pop_back();
      }
    }
    const bool is_done = partitions.empty() && (!it.answer || it.answer->advance(work));
    TRY_DO(it.holding.resize(it.finder.memory_bytes() + it.packed.capacity() +
                             (it.answer ? it.answer->memory_bytes() : 0)));
    return is_done;
  }

  Node& node_;
  Loop& loop_;
  Database db_;  // only for the first slice
  const search::Scope wanted_;
  const search::KeyPermit permit_;
  std::shared_ptr<State> state_;
  bool has_stepped_ = false, must_begin_ = true, is_captured_ = false;
  std::optional<Error> error_;
};

Result<> run_label_query(Call& call) {
  std::vector<Bytes> words(call.words.begin(), call.words.end());
  words[0] = call.spec.name;
  TRY_DO(time_series::parse_label_query(words));
  if (needs_coordinator(call)) return coordinate(call);
  return call.run_in_slices(std::make_shared<LocalLabelQuery>(call, words, std::nullopt));
}

Result<> run_label_query_part(Call& call) {
  TRY(const search::Scope scope, search::Scope::decode(call.arg(1)));
  if (!time_series::is_label_query(call.arg(2))) return fail(Errc::syntax);
  TRY_DO(time_series::parse_label_query(call.words.subspan(2)));
  return call.run_in_slices(std::make_shared<LocalLabelQuery>(call, call.words.subspan(2), scope));
}

constexpr CommandSpec query_of_labels(CommandSpec spec) {
  spec.group = Group::time_series;
  spec.since = "8.0.0";
  spec.flags = Flag::readonly | Flag::shares_keys;
  spec.reads_any_key = always;
  if (spec.run == nullptr) spec.run = run_label_query;
  return spec;
}

constexpr std::string_view kOfSeries = "O(N log(N)) in the series of the rarest label.";
constexpr std::string_view kOfRanges = "That of TS.QUERYINDEX, and of TS.RANGE for each series.";
constexpr std::string_view kRangesSyntax =
    "from to [option [option ...]] FILTER filter... [<group: GROUPBY label REDUCE reducer>]";

constexpr CommandSpec kLabelTable[] = {
    query_of_labels({.name = "ts._part",
                     .summary = "Answers a query over labels for some slots, for a coordinator.",
                     .complexity = "That of the query.",
                     .arity = at_least(4),
                     .syntax = "scope command arg...",
                     .run = run_label_query_part}),
    query_of_labels({.name = "ts.mget",
                     .summary = "Returns the newest sample of each series with certain labels.",
                     .complexity = kOfSeries,
                     .arity = at_least(3),
                     .syntax = "[option [option ...]] FILTER filter..."}),
    query_of_labels({.name = "ts.mrange",
                     .summary = "Returns a range of time from each series with certain labels.",
                     .complexity = kOfRanges,
                     .arity = at_least(4),
                     .syntax = kRangesSyntax}),
    query_of_labels(
        {.name = "ts.mrevrange",
         .summary = "Returns a range from each series with certain labels, newest first.",
         .complexity = kOfRanges,
         .arity = at_least(4),
         .syntax = kRangesSyntax}),
    query_of_labels({.name = "ts.queryindex",
                     .summary = "Returns the keys of all series with certain labels.",
                     .complexity = kOfSeries,
                     .arity = at_least(2),
                     .syntax = "filter..."}),
};
static_assert(valid(kLabelTable));

}  // namespace

Family label_query_commands() { return kLabelTable; }

}  // namespace banyan::node
