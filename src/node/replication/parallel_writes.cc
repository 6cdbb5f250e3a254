#include "node/replication/parallel_writes.h"

#include <algorithm>

#include "dispatch/admission.h"
#include "node/storage/stream_databases.h"
#include "resp/client_write.h"

namespace banyan::node {

namespace {
// A larger command is not copied into a run, and the memory of a larger share is not kept.
constexpr std::size_t kRunPieceBytesMax = 64UL * 1024;
constexpr resp::Limits kRunLimits{.bulk_max = SIZE_MAX / 2, .arguments_max = INT32_MAX};
}  // namespace

struct ParallelWrites::Lane {
  Lane(dispatch::Dispatcher& main, unsigned number)
      : batch(main.shared().registry, main.shared().keyspace, number),
        runner(main.shared(), main.host(), number, number + 1) {
    runner.gather();  // as in a transaction, all commands have the same time
  }

  void run(Bytes commands) {
    resp::RequestParser parser;
    for (; !commands.empty(); commands.remove_prefix(batch.consumed())) {
      (void)batch.parse(parser, kRunLimits, commands, /*is_stream=*/true);
      CHECK(batch.consumed() > 0);
      batch.prefetch(session.database);
      runner.start_clock();
      for (const dispatch::Request& request : batch.requests()) run(request);
      scratch.consume(scratch.size());
    }
    batch.end();
  }
  void run(const dispatch::Request& request) {
    const dispatch::Invocation command{
        .found = request.found, .words = batch.words(request), .keys = batch.keys(request)};
    runner.begin(session, *command.found.spec);
    if (Result<> done = runner.invoke_hot(session, command, scratch); !done) [[unlikely]]
      failures.push_back({{command.words.begin(), command.words.end()}, std::move(done).error()});
    CHECK(runner.log(session.database, command.words, {}) == 0);  // a replica only counts changes
    runner.count_hot(session, command);
  }

  dispatch::Batch batch;
  dispatch::Runner runner;
  commands::Session session;
  resp::Output scratch;
  std::vector<Failure> failures;
};

ParallelWrites::ParallelWrites(dispatch::Dispatcher& dispatcher, std::vector<Loop*> helpers)
    : dispatcher_(dispatcher),
      shared_(dispatcher.shared()),
      lane_count_(helpers.size() + 1),
      batch_(shared_.registry, shared_.keyspace, dispatcher.worker()) {
  CHECK(dispatcher.worker() == 0 && lane_count_ <= shared_.dispatchers.size());
  crew_->idle = std::move(helpers);
}

ParallelWrites::~ParallelWrites() = default;

bool ParallelWrites::is_possible() const {
  const dispatch::Policy& policy = shared_.policy;
  return lane_count_ > 1 && policy.is_replica && policy.pause == dispatch::PauseKind::none &&
         !policy.is_monitored && !shared_.interest.count().any() &&
         !shared_.observation.counts_slots && !shared_.observation.tracks_keys &&
         dispatcher_.context().site == nullptr;
}

ParallelWrites::Outcome ParallelWrites::apply(commands::Session& session, Bytes stream) {
  Outcome outcome = gather(session, stream);
  if (gathered_commands_ >= kCommandsMin) {
    // The node's guard looks at the resident memory in this call.
    if (dispatcher_.memory().is_limited()) (void)shared_.memory_limit->make_room(dispatcher_);
    dispatcher_.change_alone([&] {
      outcome.is_applied = is_possible();  // other workers ran commands while we waited
      if (!outcome.is_applied) return;
      run_lanes(session);
      for (const auto& lane : lanes_) collect(*lane, session, outcome.failures);
      applied_commands_ += gathered_commands_;
    });
  }
  for (std::string& commands : shares_) {
    commands.clear();
    if (commands.capacity() > kRunPieceBytesMax) free_spare_room(commands);
  }
  batch_.end();
  return outcome;
}

void ParallelWrites::free_buffers() {
  for (std::string& commands : shares_) std::string().swap(commands);
  std::vector<Write>().swap(unconfirmed_);
}

// Sorts the commands of the run into their shares, and finds its end. MULTI and EXEC are left
// out, because the whole run is atomic.
ParallelWrites::Outcome ParallelWrites::gather(const commands::Session& session, Bytes stream) {
  resp::RequestParser parser;
  unconfirmed_.clear();
  gathered_commands_ = 0;
  Outcome run;
  bool is_in_block = false;
  bool has_more = true;
  for (std::size_t at = 0; has_more; at += batch_.consumed()) {
    has_more = batch_.parse(parser, kRunLimits, stream.substr(at), /*is_stream=*/true);
    for (const dispatch::Request& request : batch_.requests()) {
      const commands::CommandSpec* const spec = request.found.spec;
      if (is_write_of_one_share(session, request)) {
        unconfirmed_.push_back({stream.substr(at + request.begin, request.end - request.begin),
                                share_of(batch_.keys(request).front())});
        if (shared_.other_nodes != nullptr && spec->name != "del")
          shared_.other_nodes->on_replicated_write(batch_.keys(request));
      } else if (spec != nullptr && request.word_count == 1 &&
                 spec->name == (is_in_block ? "exec" : "multi")) {
        is_in_block = !is_in_block;
      } else {
        return run;
      }
      if (is_in_block) continue;
      for (const Write& write : unconfirmed_) shares_[write.share] += write.command;
      gathered_commands_ += unconfirmed_.size();
      unconfirmed_.clear();
      run.bytes = at + request.end;
      if (resp::is_client_write(batch_.words(request)[0])) run.last_write_end = run.bytes;
    }
  }
  return run;
}

bool ParallelWrites::is_write_of_one_share(const commands::Session& session,
                                           const dispatch::Request& request) const {
  using commands::Flag;
  const commands::CommandSpec* const spec = request.found.spec;
  const std::span<const store::Key> keys = batch_.keys(request);
  const bool is_one_share =
      !keys.empty() && !request.reads_any_key && std::ranges::all_of(keys, [&](const auto& key) {
        return share_of(key) == share_of(keys[0]);
      });
  if (spec == nullptr || !has(spec->flags, Flag::write) || !is_one_share ||
      has(spec->flags, Flag::exclusive | Flag::main_worker | Flag::moves_keys | Flag::blocking) ||
      (has(spec->flags, Flag::follows_links) && !shared_.keyspace.has_slots()) ||
      request.end - request.begin > kRunPieceBytesMax)
    return false;
  const std::span<const Bytes> words = batch_.words(request);
  return (request.is_plain || dispatch::admit(session, request.found, words)) &&
         (spec->group != commands::Group::generic ||
          check_databases(words, shared_.keyspace.database_count()));
}

void ParallelWrites::run_lanes(const commands::Session& session) {
  while (lanes_.size() < lane_count_)
    lanes_.push_back(std::make_unique<Lane>(dispatcher_, static_cast<unsigned>(lanes_.size())));
  for (const auto& lane : lanes_) {
    lane->runner.context().copy_settings(dispatcher_.context());
    lane->session.id = session.id;
    lane->session.kind = session.kind;
    lane->session.database = session.database;
    lane->session.peer = session.peer;
  }
  std::vector<Loop*> idle;
  {
    const std::lock_guard lock(crew_->lock);
    next_share_ = 0;
    crew_->owner = this;
    crew_->lanes_taken = 1;
    idle.swap(crew_->idle);
  }
  for (Loop* helper : idle) helper->offload([crew = crew_, helper] { help(crew, helper); }, {});
  take_shares(*lanes_.front());
  std::unique_lock lock(crew_->lock);
  crew_->owner = nullptr;
  crew_->has_finished.wait(lock, [&] { return crew_->lanes_busy == 0; });
}

// Runs on a helper's thread. A helper that comes late joins a later run, or finds none.
void ParallelWrites::help(const std::shared_ptr<Crew>& crew, Loop* helper) {
  std::unique_lock lock(crew->lock);
  if (ParallelWrites* const owner = crew->owner) {
    CHECK(crew->lanes_taken < owner->lanes_.size());
    Lane& lane = *owner->lanes_[crew->lanes_taken++];
    ++crew->lanes_busy;
    lock.unlock();
    owner->take_shares(lane);
    lock.lock();
    --crew->lanes_busy;
    crew->has_finished.notify_one();
  }
  crew->idle.push_back(helper);
}

void ParallelWrites::take_shares(Lane& lane) {
  for (unsigned next = 0; (next = next_share_++) < kShares;) {
    yield_point();
    lane.run(shares_[next]);
  }
}

// Moves the statistics of a lane to the main worker, where INFO finds them.
void ParallelWrites::collect(Lane& lane, commands::Session& session,
                             std::vector<Failure>& failures) {
  if (lane.session.commands == 0) return;
  session.commands += std::exchange(lane.session.commands, 0);
  session.last_command = lane.session.last_command;
  dispatcher_.stats().take(lane.runner.stats());
  const commands::KeyCounters counted = std::exchange(lane.runner.context().counters, {});
  dispatcher_.context().counters.hits += counted.hits;
  dispatcher_.context().counters.misses += counted.misses;
  std::ranges::move(lane.failures, std::back_inserter(failures));
  lane.failures.clear();
}

}  // namespace banyan::node
