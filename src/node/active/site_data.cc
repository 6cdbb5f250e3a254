#include "node/active/site_data.h"
#include "node/search/search_driver.h"

#include <fmt/core.h>

#include "base/glob.h"
#include "node/clients/worker.h"
#include "resp/by_server.h"
#include "resp/value.h"
#include "search/schema/losses.h"

namespace banyan::node {

const char* name_of(active::Conflict::Kind kind) {
  constexpr const char* kNames[active::Conflict::kKinds] = {"value", "type", "increment", "pop",
                                                            "uncertain"};
  return kNames[static_cast<std::size_t>(kind)];
}

SiteData::SiteData(Node& node)
    : node_(node), rules_(node.registry(), [this](Bytes key) { on_lock(key); }) {
  session_.kind = commands::SessionKind::internal;
  session_.authenticated = true;
  // This session expires nothing, because each expiry arrives as a separate write.
  session_.imports_slots = true;
  rules_.set_unlogged(session_);
  // A write to a key whose home is another site is refused before the rules see it.
  rules_.is_at_home = [this](Bytes key) {
    return std::ranges::any_of(node_.settings().replication.active.homes,
                               [&](const auto& home) { return glob_match(home.pattern, key); });
  };
  for (const auto& worker : node.workers()) worker->dispatcher().context().site = &rules_;
  node.log_history().set_observer(*this);
  on_snapshot(nullptr);
}

// ---- The log.

SiteData::Known::Known(SiteData& data)
    : disk(data.disk_),
      site(data.node_.settings().replication.active.name, data.keyspace().secret(), disk.shelf()) {}

void SiteData::Known::add(Bytes part) {
  is_readable = is_readable && site.load_part(part);
  disk.catch_up(site.heap_bytes());
}

void SiteData::on_snapshot(std::unique_ptr<Loaded> state) {
  known_.reset(static_cast<Known*>(state.release()));
  if (known_ != nullptr && !(known_->is_readable && site().end_loading())) {
    node_.logger().warning(
        "The snapshot contains a state of active sites that cannot be read. That state is "
        "ignored.");
    known_.reset();
  }
  if (known_ == nullptr) known_ = std::make_unique<Known>(*this);
  ++generation_;
  begin_writer();
  on_log();
}

void SiteData::on_record(Bytes commands) {
  site().read(commands);
  disk_.catch_up(site().journal().heap_bytes());
  while (trim_alone_if_full()) {
  }
}

void SiteData::on_log() {
  reader_ = log::Reader::open(node_.log(), node_.log().next());
  unread_ = {};
  own_ends_.clear();
}

void SiteData::begin_writer() {
  node_.log().stamp_with(active::Site::stamp_text(random_seed(node_.env()) | 1));
}

void SiteData::run_and_measure(const std::function<void()>& work) {
  const bool is_outermost = at_work_from_ == kNotAtWork;
  if (is_outermost) at_work_from_ = main_memory_.bytes();
  work();
  measure_memory();
  if (is_outermost) at_work_from_ = kNotAtWork;
}

void SiteData::read() {
  if (!unread_.empty()) read_entries(std::nullopt);
  if (copy_entries()) read_entries(std::nullopt);
}

// The log keeps unread entries in memory, so a replica with a large lag takes longer steps.
bool SiteData::read_some() {
  constexpr Duration kReadSlice = 5ms;
  constexpr std::size_t kPieceBytes = 16 * 1024;
  Loop& loop = node_.main_worker().loop();
  const Instant end = loop.precise_now() + kReadSlice;
  while (!unread_.empty() || copy_entries()) {
    read_entries(kPieceBytes);
    if (loop.precise_now() > end && std::cmp_less(unread_bytes(), kSpareBytes)) return true;
  }
  return false;
}

// Returns false if the log has nothing new.
bool SiteData::copy_entries() {
  const auto size = static_cast<std::size_t>(unread_bytes());
  if (size == 0) return false;
  if (size > entries_.capacity()) run_and_measure([&] { entries_.reserve(size); });
  std::array<Bytes, 64> pieces;
  for (entries_.clear(); entries_.size() < size;) {
    const std::size_t before = entries_.size();
    for (const Bytes piece : std::span(pieces).first(reader_->read(pieces, size - before)))
      entries_ += piece;
    // The log has cut off this reader.
    if (entries_.size() == before) return false;
    reader_->advance(entries_.size() - before);
  }
  unread_ = entries_;
  return true;
}

void SiteData::read_entries(std::optional<std::size_t> bytes) {
  constexpr std::size_t kEndsKept = 65536, kRoomKept = 1024 * 1024;
  const active::Dot before = site().last_own();
  run_and_measure([&] {
    unread_ = site().read(unread_, bytes);
    if (unread_.empty() && entries_.capacity() > kRoomKept) std::string().swap(entries_);
  });
  if (site().last_own().writer != before.writer) own_ends_.clear();
  if (site().last_own() != before)
    own_ends_.emplace_back(site().last_own().position,
                           log::Offset(reader_->position().bytes() - std::ssize(unread_)));
  if (own_ends_.size() > kEndsKept) own_ends_.pop_front();
}

log::Offset SiteData::offset_reached(const active::Progress& progress) {
  const active::Writer writer = site().last_own().writer;
  std::optional<active::Position> least;
  (void)site().has().only(site().own_slots()).map(progress, [&](auto& ours, const auto& theirs) {
    if (theirs.of(writer) < ours.of(writer))
      least = std::min(least.value_or(UINT64_MAX), theirs.of(writer));
    return false;
  });
  if (!least) return reader_->position();
  const auto later =
      std::ranges::upper_bound(own_ends_, *least, {}, &decltype(own_ends_)::value_type::first);
  return later == own_ends_.begin() ? log::Offset(0) : std::prev(later)->second;
}

void SiteData::measure_memory() {
  bytes_.store(site().heap_bytes() + disk_.shelf()->heap_bytes() + entries_.capacity() +
                   own_ends_.size() * sizeof(own_ends_[0]),
               std::memory_order_relaxed);
  page_bytes_.store(disk_.shelf()->page_bytes(), std::memory_order_relaxed);
}

std::size_t SiteData::journal_memory_bytes() const {
  return known_->site.heap_bytes() + disk_.shelf()->heap_bytes() + disk_.shelf()->page_bytes();
}

// This limit is higher than that of a primary, so a replica reaches it only if its disk cannot hold
// as much as the primary's.
bool SiteData::trim_alone_if_full() {
  const config::Replication& settings = node_.settings().replication;
  const std::size_t bytes = std::min(journal_memory_bytes(), site().journal().section_bytes());
  if (site().is_at_rest()) has_trimmed_alone_ = false;
  if (bytes <= 2 * kSpareBytes ||
      std::cmp_less_equal((bytes - 2 * kSpareBytes) / (1 + settings.active.peers.size()),
                          settings.active_backlog_bytes))
    return false;
  if (!std::exchange(has_trimmed_alone_, true))
    node_.logger().warning(
        "This node has no room for the journal of its site, and is dropping the oldest writes. If "
        "it becomes the primary before the other sites have those writes, a full copy will be "
        "needed.");
  run_and_measure([&] { site().trim_alone(); });
  return true;
}

std::size_t SiteData::memory_bytes() const {
  // at_work_from_ must be read before bytes_. By the time the work has ended, bytes_ includes its
  // result.
  const std::int64_t before_work = at_work_from_;
  const auto at_work =
      static_cast<std::size_t>(std::max(main_memory_.bytes(), before_work) - before_work);
  return at_work + bytes_.load(std::memory_order_relaxed) + messages_->bytes();
}

bool SiteData::index_some(std::size_t bytes) {
  bool has_more = false;
  run_and_measure([&] { has_more = site().index_some(bytes); });
  return has_more;
}

void SiteData::tick() {
  disk_.tick();
  set_aside_.save();
  measure_memory();
}

void SiteData::on_turn() {
  disk_.move_some(site().heap_bytes());
  active::Histories::Garbage garbage = site().take_garbage();
  if (garbage.all.empty()) return;
  auto held = std::make_shared<store::Charge>(messages_, garbage.bytes);
  measure_memory();
  node_.main_worker().loop().offload(
      [all = std::move(garbage.all), held]() mutable {
        all.clear();
        held->set(0);
      },
      [] {});
}

// ---- Operations for the core.

void SiteData::alone(const std::function<void()>& change) {
  node_.main_worker().dispatcher().apply_together([&] {
    read();
    run_and_measure(change);
  });
}

bool SiteData::run(unsigned database, std::span<const Bytes> words) {
  if (database >= keyspace().database_count()) return false;
  // The history of a key (key_history.h) keeps views of the journal for many turns.
  for (const Bytes word : words) disk_.shelf()->check(word);
  if (words[0] == "FT._MERGE" && words.size() > 1) before_catalog(database, words[1]);
  session_.database = database;
  const resp::Output::Mark mark = replies_.mark();
  const bool has_run =
      node_.main_worker().dispatcher().apply(session_, words, replies_).has_value();
  replies_.rollback(mark);
  ++merged_;
  if (resp::is_by_server(words[0])) ++merged_removals_;
  return has_run;
}

void SiteData::before_catalog(unsigned database, Bytes encoded) {
  using Kind = active::Conflict::Kind;
  const search::Catalog arriving = search::Catalog::decode(encoded).value_or(search::Catalog());
  const search::Catalog& held = node_.search().catalog_of(database);
  for (const search::Loss& loss : search::losses_in_merge(held, arriving))
    on_conflict({loss.is_certain ? Kind::value : Kind::uncertain,
                 database,
                 loss.name,
                 {loss.field, loss.text}});
}

bool SiteData::write(unsigned database, std::span<const Bytes> words, std::string& logged) {
  rules_.capture(&logged);
  const bool has_run = run(database, words);
  rules_.capture(nullptr);
  return has_run;
}

std::map<std::string, std::string> SiteData::libraries() const {
  std::map<std::string, std::string> texts;
  for (const auto& [name, library] : node_.shared().functions.all())
    texts.emplace(name, library->text);
  return texts;
}

std::map<unsigned, std::string> SiteData::catalogs() const { return node_.search().catalogs(); }

void SiteData::insert(unsigned database, persist::OwnedEntry entry) {
  commands::Database keys(node_.main_worker().dispatcher().context(), database);
  const store::Key key = keys.key(entry->key());
  keys.insert(key, entry.release());
  keys.changed(key, commands::EventKind::generic, "restore");
}

void SiteData::log(unsigned first_database, Bytes commands, unsigned last_database) {
  if (set_aside_.error().empty()) set_aside_.save();
  node_.log().append_block({.database = static_cast<std::uint16_t>(first_database), .time = now()},
                           commands, static_cast<std::uint16_t>(last_database));
  read();
}

// ---- Events.

void SiteData::publish(Bytes name, Bytes text) {
  (void)node_.main_worker().dispatcher().message_delivery().publish(
      dispatch::Topic::channel, fmt::format("__active__:{}", name), text);
}

void SiteData::report_event(Bytes name, Bytes text) {
  node_.logger().notice("{} {}", name, text);
  node_.main_worker().dispatcher().change_alone([&] { publish(name, text); });
}

void SiteData::on_conflict(active::Conflict conflict) {
  ++conflict_counts_[static_cast<std::size_t>(conflict.kind)];
  if (!node_.shared().pubsub.is_silent(dispatch::Topic::channel))
    publish("+conflict", fmt::format("{} {} {} {} {} {}", name_of(conflict.kind), conflict.database,
                                     resp::quoted(conflict.key), resp::quoted(conflict.cell),
                                     resp::quoted(conflict.lost), conflict.site));
  conflicts_.push_front(std::move(conflict));
  while (std::cmp_greater(conflicts_.size(), node_.settings().replication.active_conflicts_max))
    conflicts_.pop_back();
}

void SiteData::on_lock(Bytes key) {
  if (!rules_.is_at_home(key) && locks_.fetch_add(1, std::memory_order_relaxed) == 0)
    node_.logger().warning(
        "A client has used SET NX with a lifetime on a key without a home. If the key is a lock, "
        "several sites can grant it at the same time. Use active-home to assign such keys to one "
        "site.");
}

}  // namespace banyan::node
