#include "sim/worlds/server/disk_world.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/number.h"
#include "sim/worlds/resp_client.h"
#include "sim/worlds/server/promises.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {
namespace {

constexpr std::size_t kWriters = 3;
constexpr int kRuns = 15;
constexpr int kStartsMax = 4;  // on a disk that fails; then it is mended
constexpr Duration kPlayLimit = 200s;
// What appendfsync everysec may lose: a second, until the next tick, and while it is synced.
constexpr Duration kLag = 1500ms;
constexpr Duration kQuietMax = 10s;
constexpr Duration kCommitWait = 100ms;

std::string list_of(std::size_t writer) { return fmt::format("list:{}", writer); }
std::string count_of(std::size_t writer) { return fmt::format("count:{}", writer); }

class DiskPlay {
 public:
  DiskPlay(std::uint64_t seed, bool trace)
      : rng_(seed),
        world_(rng_.next(), {.faults = {}, .trace = trace}),
        stage_(world_),
        machine_(world_.add_bystander("clients")),
        promises_(kWriters) {
    promises_.set_lag(kLag);
    is_always_ = begins_always_ = rng_.chance(0.6);
    const auto yes_or_no = [this] { return rng_.chance(0.5) ? "yes" : "no"; };
    const std::int64_t threads = rng_.between(1, 3);
    settings_ = fmt::format(
        "databases 2\nsave ''\nappendonly yes\nappendfsync {}\nthreads {}\n"
        "auto-aof-rewrite-min-size 5kb\nauto-aof-rewrite-percentage {}\n"
        "aof-use-rdb-preamble {}\naof-timestamp-enabled {}\nrdb-key-save-delay {}\n",
        is_always_ ? "always" : "everysec", threads, rng_.between(10, 200), yes_or_no(),
        yes_or_no(), rng_.chance(0.5) ? rng_.below(50) : 0);
  }

  Result<DiskReport> run() {
    node_ =
        world_.add_node("node", [this](Env& env) { return ServerNode::start(env, {}, settings_); });
    stage_.act([this] { direct(); });
    add_client([this](RespClient& client) { administer(client); });
    add_client([this](RespClient& client) { read(client); });
    for (std::size_t i = 0; i < kWriters; ++i)
      add_client([this, i](RespClient& client) { write(client, i); });
    stage_.play(kPlayLimit);
    if (!stage_.failure().empty())
      return fail(fmt::format("{}\n{}{}", stage_.failure(), settings_, world_.logs()));
    return DiskReport{.event_hash = world_.event_hash(),
                      .acknowledged = promises_.acknowledged(),
                      .power_cuts = power_cuts_,
                      .cut_commits = cut_commits_,
                      .recoveries = recoveries_,
                      .failed_rewrites = failed_rewrites_};
  }

 private:
  // What a reply promises that came between two looks at this: less, if anything has changed.
  struct Terms {
    Outlives what;
    unsigned changes;
  };
  Terms terms() const {
    if (!is_file_on_) return {Outlives::nothing, changes_};
    return {is_always_ ? Outlives::machine : Outlives::process, changes_};
  }
  Outlives promised_since(const Terms& before) const {
    return before.changes == changes_ ? before.what : Outlives::nothing;
  }

  // --- The disk, and what ends the server.

  void mend_disk() {
    Faults& faults = world_.faults();
    faults = faults.healed();
    faults.disk_capacity_bytes = Faults().disk_capacity_bytes;
    faults.sync_mean = {};
    is_disk_fine_ = true;
  }
  void disturb_disk() {
    mend_disk();
    Faults& faults = world_.faults();
    const double share = rng_.chance(0.3) ? 1 : rng_.unit();
    switch (rng_.below(8)) {
      case 0:
        faults.sync_error = share;
        break;
      case 1:
        faults.write_error = share;
        break;
      case 2:
        faults.disk_capacity_bytes = rng_.below(60'000);
        break;
      case 3:
        faults.rename_error = share;
        break;
      case 4:
        faults.sync_mean = draw_up_to(rng_, 10ms);
        return;
      default:
        return;
    }
    is_disk_fine_ = was_disk_fine_ = false;
  }

  void direct() {
    for (int run = 0; run < kRuns && !stage_.is_over(); ++run) {
      start();
      for (std::uint64_t moods = rng_.below(6); moods > 0; --moods) {
        stage_.pause(draw_exponential(rng_, 200ms));
        observe_file();
        disturb_disk();
      }
      stage_.pause(rng_.chance(0.1) ? 2 * kLag : draw_exponential(rng_, 100ms));
      end();
    }
    mend_disk();
    start();
    stage_.pause(1s);
    is_over_ = true;
    stage_.wait_until("the clients to leave", [this] { return clients_left_ == 0; });
    leave_no_trace();
  }

  void end() {
    if (world_.exit_code(node_)) return stage_.fail("the node ended by itself");
    if (rng_.chance(0.15) && terminate()) return;
    const CrashKind kind = rng_.chance(0.25) ? CrashKind::kill : CrashKind::power_cut;
    crash(kind);
  }

  const storage::AofPlan* file() {
    server::Server* const server = find_server(world_, node_);
    return server ? &server->aof().core() : nullptr;
  }
  void observe_file() {
    const storage::AofPlan* const plan = file();
    if (plan == nullptr) return;
    recoveries_ += plan->promise().is_recovering ? 1 : 0;
    failed_rewrites_ += plan->stats().last_rewrite_ok ? 0 : 1;
  }
  // New files take the place of the old within a moment, which a crash would seldom meet by chance.
  void await_commit() {
    const Instant limit = world_.now() + kCommitWait;
    const auto is_committing = [this] {
      return file() != nullptr && file()->rewrite() == storage::AofPlan::Rewrite::committing;
    };
    stage_.wait_until(
        "a commit", [&] { return is_committing() || file() == nullptr || world_.now() >= limit; });
    cut_commits_ += is_committing() ? 1 : 0;
  }

  void crash(CrashKind kind) {
    if (rng_.chance(0.5)) await_commit();
    is_open_ = false;
    if (rng_.chance(0.5))
      world_.crash_midway(node_, kind);
    else
      world_.crash(node_, kind);
    stage_.wait_until("the end of the node", [this] { return !world_.is_up(node_); });
    on_end(kind);
  }
  void on_end(CrashKind kind) {
    for (RespClient& client : clients_) client.close();  // they would wait for long
    if (kind == CrashKind::power_cut) ++power_cuts_;
    outlived_ =
        std::max(outlived_, kind == CrashKind::power_cut ? Outlives::machine : Outlives::process);
  }

  // In peace, or not at all while the disk fails.
  bool terminate() {
    RespClient& client = clients_.emplace_back(stage_, machine_);
    client.connect(node_, ServerNode::kPort);
    static_cast<void>(client.call({"SHUTDOWN"}));
    if (!world_.exit_code(node_)) return false;
    is_open_ = false;
    if (is_file_on_) promises_.on_all_synced();
    if (!rng_.chance(0.5)) return true;
    world_.disk(node_).lose_power();
    on_end(CrashKind::power_cut);
    return true;
  }

  void start() {
    for (int starts = 0; !stage_.is_over(); ++starts) {
      if (starts == kStartsMax) mend_disk();
      world_.restart(node_);
      stage_.pause(1us);
      if (rng_.chance(0.1)) {
        stage_.pause(draw_exponential(rng_, 1ms));
        if (world_.is_up(node_)) crash(CrashKind::power_cut);
        continue;
      }
      if (const auto found = look()) {
        const Result<> held = promises_.compare(*found, outlived_, world_.now());
        if (!held) return stage_.fail(std::string(held.error().text()));
        outlived_ = Outlives::nothing;
        is_file_on_ = true;
        is_always_ = begins_always_;
        was_disk_fine_ = is_disk_fine_;
        ++changes_;
        is_open_ = true;
        return;
      }
      if (is_disk_fine_ && world_.exit_code(node_)) return stage_.fail("the node does not start");
    }
  }

  // nullopt: the node did not start.
  std::optional<Promises::Counts> look() {
    RespClient& client = clients_.emplace_back(stage_, machine_);
    while (!stage_.is_over()) {
      if (!world_.is_up(node_)) return std::nullopt;
      client.connect(node_, ServerNode::kPort);
      if (client.is_connected() && !client.call({"GET", "all"}).is_error()) break;
      stage_.pause(1ms);
    }
    const auto number = [&](const std::string& key) {
      return parse_int(client.call({"GET", key}).text).value_or(0);
    };
    Promises::Counts counts{.all = number("all")};
    for (std::size_t i = 0; i < kWriters; ++i) {
      counts.by_writer.push_back(number(count_of(i)));
      counts.list_lengths.push_back(client.call({"LLEN", list_of(i)}).integer);
    }
    return client.is_connected() ? std::optional(counts) : std::nullopt;
  }

  void leave_no_trace() {
    RespClient& client = clients_.emplace_back(stage_, machine_);
    client.connect(node_, ServerNode::kPort);
    static_cast<void>(client.call({"CONFIG", "SET", "auto-aof-rewrite-percentage", "0"}));
    // After failed syncs the file must be well again without a restart.
    world_.faults().sync_error = 1;
    const RespClient::Ticket unsafe = client.ask({"SET", "last", "1"});
    stage_.pause(2s);
    mend_disk();
    if (client.reply(unsafe).is_error()) return stage_.fail("a write was refused too early");
    const Instant limit = world_.now() + kQuietMax;
    const auto is_late = [&] { return stage_.is_over() || world_.now() >= limit; };
    const auto is_quiet = [&] {
      const std::string info = client.call({"INFO", "persistence"}).text;
      return info.find("aof_rewrite_in_progress:0") != std::string::npos &&
             info.find("aof_rewrite_scheduled:0") != std::string::npos &&
             info.find("aof_last_write_status:ok") != std::string::npos;
    };
    for (const char* const word : {"first", "second"}) {
      while (!is_late() && !is_quiet()) stage_.pause(10ms);
      const resp::Value begun = client.call({"BGREWRITEAOF"});
      if (begun.is_error()) return stage_.fail(fmt::format("the {} rewrite: {}", word, begun.text));
    }
    while (!is_late() && !is_quiet()) stage_.pause(10ms);
    if (!is_quiet()) return stage_.fail("the file is not well again");
    const auto names = world_.disk(node_).list("/data/appendonlydir");
    if (names && names->size() != 3)
      stage_.fail(fmt::format("there should be three files: {}", fmt::join(*names, " ")));
  }

  // --- The clients.

  // `visit` does something with a node that is open, as often as it can.
  void add_client(std::function<void(RespClient&)> visit) {
    ++clients_left_;
    stage_.act([this, visit = std::move(visit)] {
      RespClient& client = clients_.emplace_back(stage_, machine_);
      while (!is_over_ && !stage_.is_over()) {
        stage_.wait_until("an open node", [this] { return is_open_ || is_over_; });
        client.connect(node_, ServerNode::kPort);
        while (is_served(client)) visit(client);
      }
      --clients_left_;
    });
  }
  bool is_served(const RespClient& client) const {
    return is_open_ && client.is_connected() && !is_over_ && !stage_.is_over();
  }

  void write(RespClient& client, std::size_t writer) {
    write_some(client, writer);
    if (rng_.chance(0.3)) stage_.pause(draw_exponential(rng_, 5ms));
  }

  void write_some(RespClient& client, std::size_t writer) {
    const Terms before = terms();
    std::vector<RespClient::Ticket> asked;
    for (std::uint64_t i = 0, count = 1 + rng_.below(6); i < count; ++i) {
      static_cast<void>(client.ask({"MULTI"}));
      static_cast<void>(client.ask({"INCR", "all"}));
      static_cast<void>(client.ask({"INCR", count_of(writer)}));
      static_cast<void>(client.ask({"RPUSH", list_of(writer), std::string(rng_.below(30), '-')}));
      asked.push_back(client.ask({"EXEC"}));
    }
    const bool waits = rng_.chance(0.1);
    const RespClient::Ticket waited = waits ? client.ask({"WAITAOF", "1", "0", "300"}) : asked[0];
    std::int64_t last = 0;
    for (const RespClient::Ticket ticket : asked) {
      const resp::Value reply = client.reply(ticket);
      if (reply.items.size() != 3) continue;
      last = reply.items[1].integer;
      promises_.on_write(writer, reply.items[0].integer, last, promised_since(before),
                         world_.now());
    }
    if (!waits || last == 0) return;
    const resp::Value reached = client.reply(waited);
    if (reached.items.size() == 2 && reached.items[0].integer == 1)
      promises_.on_synced(writer, last);
  }

  void read(RespClient& client) {
    const Terms before = terms();
    const auto number = parse_int(client.call({"GET", "all"}).text);
    // While the disk fails, readers are told what may be lost.
    if (number && was_disk_fine_) promises_.on_read(*number, promised_since(before));
    stage_.pause(draw_exponential(rng_, 3ms));
  }

  void administer(RespClient& client) {
    static_cast<void>(client.call({"SELECT", "1"}));
    stage_.pause(draw_exponential(rng_, 50ms));
    do_something(client);
  }

  void do_something(RespClient& client) {
    switch (rng_.below(12)) {
      case 0:
        return set_policy(client, rng_.chance(0.5));
      case 1:
        return switch_off_and_on(client);
      case 2:
        static_cast<void>(client.call({"BGSAVE"}));
        return;
      case 3:
        static_cast<void>(client.call({"FLUSHDB"}));
        return;
      case 4:
      case 5:
      case 6:
        static_cast<void>(client.call({"BGREWRITEAOF"}));
        return;
      default:
        return write_noise(client);
    }
  }

  void write_noise(RespClient& client) {
    RespClient::Words words{"MSET"};
    for (int i = 0; i < 20; ++i) {
      words.push_back(std::to_string(rng_.below(300)));
      words.push_back(std::string(rng_.below(100), '.'));
    }
    static_cast<void>(client.call(words));
  }

  void set_policy(RespClient& client, bool always) {
    ++changes_;
    is_always_ = false;
    const auto done = client.call({"CONFIG", "SET", "appendfsync", always ? "always" : "everysec"});
    is_always_ = always && !done.is_error();
    ++changes_;
  }

  // What is written meanwhile is promised once the new file is complete.
  void switch_off_and_on(RespClient& client) {
    ++changes_;
    is_file_on_ = false;
    static_cast<void>(client.call({"CONFIG", "SET", "appendonly", "no"}));
    stage_.pause(draw_exponential(rng_, 20ms));
    while (is_open_ && client.is_connected() && !stage_.is_over()) {
      static_cast<void>(client.call({"CONFIG", "SET", "appendonly", "yes"}));
      write_noise(client);
      const resp::Value reached = client.call({"WAITAOF", "1", "0", "500"});
      if (reached.items.size() != 2 || reached.items[0].integer != 1) continue;
      is_file_on_ = true;
      ++changes_;
      return;
    }
  }

  Rng rng_;
  World world_;
  Stage stage_;
  NodeId node_{}, machine_;
  std::string settings_;
  Promises promises_;
  std::deque<RespClient> clients_;
  unsigned clients_left_ = 0;
  bool is_open_ = false, is_over_ = false;
  bool is_disk_fine_ = true, was_disk_fine_ = true;  // now; since the server began
  bool begins_always_ = false;                       // as it is configured
  bool is_always_ = false, is_file_on_ = true;
  unsigned changes_ = 0;  // of what is promised
  Outlives outlived_ = Outlives::nothing;
  unsigned power_cuts_ = 0, cut_commits_ = 0, recoveries_ = 0, failed_rewrites_ = 0;
};

}  // namespace

Result<DiskReport> run_disk_world(std::uint64_t seed, bool trace) {
  return DiskPlay(seed, trace).run();
}

}  // namespace banyan::sim
