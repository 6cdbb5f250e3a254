#include "node/disk/hot_key_link.h"

#include "commands/cold_record.h"
#include "node/clients/access.h"
#include "node/clients/group_connection.h"
#include "node/clients/slices.h"
#include "node/disk/data_disk.h"

namespace banyan::node {

Result<> list_hot_keys(commands::Call& call) {
  constexpr std::uint64_t kKeysVisited = 2048;
  constexpr std::size_t kKeyBytesMax = 4096;
  if (call.size() != 4) return fail(Errc::syntax);
  TRY(const std::int64_t database, call.int_arg(2));
  TRY(const std::int64_t cursor, call.int_arg(3));
  Node& node = node_of(call);
  store::Keyspace& keyspace = node.keyspace();
  if (database < 0 || database >= keyspace.database_count() || cursor < 0)
    return fail(Errc::out_of_range);
  if (node.settings().memory.disk_bytes == 0)
    return fail("this server does not know its hot keys, because data-disk-size is 0");
  if (worker_of(call).busy_dispatcher() != nullptr || must_not_wait(call))
    return fail(Errc::custom, "TRYAGAIN A script or a transaction is running.");
  auto number = static_cast<unsigned>(database);
  std::vector<std::string> keys;
  const std::uint64_t next = keyspace.scan(
      number, static_cast<std::uint64_t>(cursor), kKeysVisited, [&](const store::Entry& entry) {
        if (entry.age() <= 0 && entry.key().size() <= kKeyBytesMax && commands::may_go_cold(entry))
          keys.emplace_back(entry.key());
      });
  while (next == 0 && ++number < keyspace.database_count() &&
         keyspace.database(number).size() == 0) {
  }
  call.reply.array(2 + keys.size());
  call.reply.integer(number % keyspace.database_count());
  call.reply.integer(static_cast<std::int64_t>(next));
  for (const std::string& key : keys) call.reply.bulk(key);
  return {};
}

void HotKeyLink::tick() {
  const Instant now = node_.main_worker().loop().now();
  const bool is_wanted = link_.is_up() && node_.data_disk().has_values();
  if (connection_ != nullptr && (!is_wanted || *link_.primary() != primary_)) close();
  if (connection_ != nullptr && connection_->awaited() > 0 &&
      now - asked_at_ > node_.settings().replication.timeout)
    give_up("it does not answer", kRoundPause);
  if (!is_wanted || connection_ != nullptr || now < next_attempt_) return;
  primary_ = *link_.primary();
  connection_ = connect_to_member(node_, primary_, *this,
                                  {.depth_max = 2, .bulk_max = 64UL * 1024, .items_max = 1 << 16});
  ask();
}

void HotKeyLink::ask() {
  asked_at_ = node_.main_worker().loop().now();
  connection_->send({"REPLCONF", "HOT", std::to_string(database_), std::to_string(cursor_)},
                    [this](const resp::Value& reply) { on_reply(reply); });
  connection_->flush();
}

void HotKeyLink::on_reply(const resp::Value& reply) {
  const Worker::Inside inside(node_.main_worker());
  if (reply.is_error() && reply.text.starts_with("TRYAGAIN")) return ask_later(kRoundPause);
  if (reply.items.size() < 2) return give_up(reply.text, kErrorPause);
  store::Keyspace& keyspace = node_.keyspace();
  DataDisk& disk = node_.data_disk();
  const std::int64_t bytes_max = disk.spiller().level().limit / 2;
  const std::int64_t bytes_end =
      std::min(bytes_max, round_bytes_ + static_cast<std::int64_t>(disk.fetch_bytes_max()));
  std::vector<store::ColdRead> reads;
  for (const resp::Value& name : std::span(reply.items).subspan(2)) {
    if (database_ < 0 || database_ >= keyspace.database_count()) break;
    const auto database = static_cast<unsigned>(database_);
    const store::Key key = keyspace.key(name.text);
    keyspace.lock(store::Keyspace::lock_of(key));
    const store::Table::Slot slot = keyspace.table(database, key).find(key.text, key.hash);
    if (slot && !slot.entry()->is_cold())
      DataDisk::protect(*slot.entry());
    else if (slot && round_bytes_ < bytes_end)
      round_bytes_ += reads.emplace_back(database, *slot.entry()).value.place.size;
    keyspace.unlock(store::Keyspace::lock_of(key));
    ++round_keys_;
  }
  database_ = reply.items[0].integer;
  cursor_ = reply.items[1].integer;
  Duration pause = kPause;
  if (database_ == 0 && cursor_ == 0) {
    pause = std::exchange(round_keys_, 0) == 0 ? kIdlePause : kRoundPause;
    round_bytes_ = 0;
  }
  if (reads.empty() || !disk.admit_fetch()) return ask_later(pause);
  disk.fetch(0, std::move(reads), dispatch::Promotion::lasting,
             [this, pause, closings = closings_](const auto&) {
               if (closings == closings_) ask_later(pause);
             });
}

void HotKeyLink::ask_later(Duration pause) {
  timer_ = node_.main_worker().loop().call_after(pause, [this] { ask(); });
}

void HotKeyLink::give_up(Bytes why, Duration pause) {
  if (pause == kErrorPause && !std::exchange(has_logged_, true))
    node_.logger().warning(
        "The primary does not tell which keys are in use ({}). After a failover, this replica will "
        "have to read them from the disk.",
        replication::printable(why));
  next_attempt_ = node_.main_worker().loop().now() + pause;
  close();
}

void HotKeyLink::close() {
  if (connection_ == nullptr) return;
  node_.env().main_loop().cancel(std::exchange(timer_, TimerId::none));
  connection_.reset();
  database_ = cursor_ = round_keys_ = round_bytes_ = 0;
  ++closings_;
}

}  // namespace banyan::node
