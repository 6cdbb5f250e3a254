#include "library/cache.h"

#include <array>

#include "client/facts/command_facts.h"
#include "library/batch.h"
#include "resp/request_writer.h"

namespace banyan::library {
namespace {

using v1::detail::Outcome;

constexpr Duration kProof = 1s;
constexpr std::size_t kOverhead = 300;  // the approximate overhead of an entry

client::Login tracked(client::Login login) {
  login.protocol = 3;  // RESP3 delivers invalidations over the same connection
  return login;
}

// An entry is dropped only when its one key changes, so the reply must depend on nothing else.
bool can_be_kept(std::span<const Bytes> words) {
  const client::CommandFacts* const facts = client::find_command(words);
  if (facts == nullptr || !facts->is_readonly || facts->blocks) return false;
  // Through a compaction rule, a write to one time series changes what another one returns.
  if (facts->name.starts_with("ts.")) return false;
  const bool has_one_key =
      words.size() == 2 || (facts->spread == client::Spread::none && !facts->has_many_keys());
  return has_one_key && client::find_first_key(*facts, words) == 1;
}

// A script can write keys that it has not declared.
bool may_change_any_key(const client::CommandFacts* facts) {
  return facts == nullptr || client::runs_script(*facts) || facts->name.starts_with("flush") ||
         facts->name == "swapdb" || facts->name == "debug";
}

}  // namespace

// An outstanding read on a source, which also fetches the remaining time to live of its key.
class Cache::Fill final : public Waiter, public client::RawRequest {
 public:
  Fill(Engine& engine, Bytes key_word, std::string bytes)
      : key(key_word), command(std::move(bytes)), engine_(engine) {}

  void on_replies(Bytes replies) override {
    storage = std::make_shared<Storage>();
    storage->bytes = replies;
    engine_.finish(*this);
  }
  void lose() { engine_.finish(*this); }  // leaves `storage` null

  const Bytes key;
  const std::string command;
  std::shared_ptr<Storage> storage;
  bool may_be_kept = true;
  const Source* source = nullptr;
  Instant sent{};

 private:
  Engine& engine_;
};

class Cache::Source final : private client::Link::Owner {
 public:
  Source(Cache& cache, Address address) : cache_(cache), address_(std::move(address)) { connect(); }

  bool is_open() const { return link_ != nullptr && link_->is_open(); }
  bool is_proven(Instant now) const { return is_open() && proven_ + kProof > now; }
  void prove(Instant sent) { proven_ = std::max(proven_, sent); }
  void connect() {
    if (link_ == nullptr && cache_.engine_.loop().now() >= next_attempt_)
      link_ = std::make_unique<client::Link>(
          cache_.engine_.loop(), address_, cache_.login_, static_cast<client::Link::Owner&>(*this),
          std::vector<client::Words>{{"CLIENT", "TRACKING", "ON"}});
  }
  void send(Fill& fill) {
    std::string commands;
    // PTTL is sent first, so that a change between the two commands can only shorten the time for
    // which the reply is cached.
    resp::append_command(commands, {"PTTL", fill.key});
    link_->send_raw(commands + fill.command, 2, fill);
    link_->flush();
  }
  // If the server is silent for this long, invalidations may have been missed.
  void end_if_silent() {
    if (is_open() && link_->is_silent(kProof)) on_ended(*link_, Errc::timed_out);
  }

  // This many of the unanswered writes can no longer be overtaken by a read on this source.
  std::uint64_t caught_up_to = 0;

 private:
  void on_open(client::Link&) override {}
  void on_ended(client::Link&, const Error&) override {
    const std::unique_ptr<client::Link> ended = std::move(link_);
    next_attempt_ = cache_.engine_.loop().now() + 100ms;
    cache_.drop_source(*this);
    for (const auto& each : ended->take_raw()) static_cast<Fill*>(each.request)->lose();
  }
  void on_push(client::Link&, const resp::Value& value) override {
    if (value.items.size() != 2 || value.items[0].text != "invalidate") return;
    if (value.items[1].is_null()) return cache_.drop_source(*this);
    for (const resp::Value& key : value.items[1].items) cache_.drop(key.text);
  }

  Cache& cache_;
  const Address address_;
  std::unique_ptr<client::Link> link_;
  Instant proven_{}, next_attempt_{};
};

Cache::Cache(Engine& engine, const v1::detail::Settings& settings)
    : engine_(engine),
      login_(tracked(settings.deployment.login)),
      bytes_max_(settings.cache_bytes) {}

Cache::~Cache() {
  const Engine::Lock lock = engine_.enter();
  sources_.clear();
}

Outcome Cache::read(std::span<const Bytes> words, const client::CallOptions& options) {
  if (!can_be_kept(words)) {
    Outcome outcome = run_and_wait(engine_, words, options);
    on_command(words, answered(outcome));
    return outcome;
  }
  std::string command;
  resp::append_command(command, words);
  Fill fill(engine_, words[1], std::move(command));
  Engine::Lock lock = engine_.enter();
  Source* const source = source_at(engine_.router().place_of(fill.key));
  if (source != nullptr && source->is_open()) {
    if (const Value* const value = find(fill.key, fill.command, *source))
      return {value->storage, value->node, {}};
    fill.source = source;
    fills_.push_back(&fill);
    const std::optional<v1::Error> error = catch_up(*source, fill.key, options, lock);
    if (!error && source->is_open()) fetch(*source, fill, lock);
    std::erase(fills_, &fill);
    if (error) return {{}, nullptr, error};
    if (const Node* const node = accept(*source, fill)) return {fill.storage, node, {}};
  }
  lock.unlock();
  // The connection was lost, the key has moved, or the server returned an error that it will
  // repeat.
  return run_and_wait(engine_, words, options);
}

// Waits until the server has run what this client has sent on the shared connection.
std::optional<v1::Error> Cache::catch_up(Source& source, Bytes key,
                                         const client::CallOptions& options, Engine::Lock& lock) {
  const std::uint64_t writes = unanswered_writes_;
  if (source.caught_up_to == writes) return std::nullopt;
  lock.unlock();
  const Outcome outcome = run_and_wait(engine_, std::array<Bytes, 2>{"PTTL", key}, options);
  lock = engine_.enter();
  if (answered(outcome) == Answered::no) return outcome.error;
  source.caught_up_to = std::max(source.caught_up_to, writes);
  return std::nullopt;
}

void Cache::fetch(Source& source, Fill& fill, Engine::Lock& lock) {
  fill.sent = engine_.loop().now();
  source.send(fill);
  const TimerId limit = engine_.loop().call_after(kProof, [&source] { source.end_if_silent(); });
  engine_.await(fill, lock);
  if (!lock.owns_lock()) lock = engine_.enter();
  engine_.loop().cancel(limit);
}

// Returns the reply, and keeps it if it may be kept. Returns null if it is missing or an error.
const Node* Cache::accept(Source& source, Fill& fill) {
  if (fill.storage == nullptr) return nullptr;
  source.prove(fill.sent);
  Bytes rest = fill.storage->bytes;
  Node life;
  Node& node = fill.storage->root;
  if (!fill.storage->build(rest, life) || !fill.storage->build(rest, node) ||
      node.kind == v1::Kind::error)
    return nullptr;
  const bool is_forever = life.integer < 0;
  const Instant expires =
      is_forever ? Instant::max() : fill.sent + v1::detail::bounded(life.integer * 1ms);
  if (life.kind == v1::Kind::integer && fill.may_be_kept)
    keep(fill, {fill.storage, &node, &source, expires});
  return &node;
}

const Cache::Value* Cache::find(Bytes key, Bytes command, const Source& source) {
  const auto entry = entries_.find(key);
  if (entry == entries_.end()) return nullptr;
  const auto value = entry->second.by_command.find(command);
  const Instant now = engine_.loop().now();
  if (value == entry->second.by_command.end() || value->second.source != &source ||
      !source.is_proven(now) || value->second.expires <= now)
    return nullptr;
  entry->second.was_used = true;
  return &value->second;
}

Cache::Source* Cache::source_at(client::Place place) {
  const std::optional<Address> address = engine_.router().primary_at(place);
  if (!address) return nullptr;
  std::unique_ptr<Source>& source = sources_[address->to_string()];
  if (source == nullptr)
    source = std::make_unique<Source>(*this, *address);
  else
    source->connect();
  return source.get();
}

void Cache::keep(const Fill& fill, Value value) {
  const std::size_t bytes = fill.storage->bytes.size() + fill.command.size() + kOverhead;
  if (bytes > bytes_max_ / 4) return;
  const auto [entry, is_new] = entries_.try_emplace(std::string(fill.key));
  if (is_new) entry->second.order = order_.insert(order_.end(), &entry->first);
  entry->second.by_command.insert_or_assign(fill.command, std::move(value));
  entry->second.bytes += bytes;
  bytes_ += bytes;
  while (bytes_ > bytes_max_) {
    const auto oldest = entries_.find(*order_.front());
    if (std::exchange(oldest->second.was_used, false))
      order_.splice(order_.end(), order_, order_.begin());
    else
      erase(oldest);
  }
}

void Cache::erase(Entries::iterator entry) {
  bytes_ -= entry->second.bytes;
  order_.erase(entry->second.order);
  entries_.erase(entry);
}

void Cache::drop(Bytes key) {
  for (Fill* fill : fills_)
    if (fill->key == key) fill->may_be_kept = false;
  if (const auto entry = entries_.find(key); entry != entries_.end()) erase(entry);
}

void Cache::drop_all() {
  for (Fill* fill : fills_) fill->may_be_kept = false;
  entries_.erase(entries_.begin(), entries_.end());  // clear() would visit every empty bucket
  order_.clear();
  bytes_ = 0;
}

void Cache::drop_source(const Source& source) {
  for (Fill* fill : fills_)
    if (fill->source == &source) fill->may_be_kept = false;
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    const auto next = std::next(entry);
    if (entry->second.by_command.begin()->second.source == &source) erase(entry);
    entry = next;
  }
}

bool Cache::is_read(std::span<const Bytes> words) {
  const client::CommandFacts* const facts = client::find_command(words);
  return facts != nullptr && facts->is_readonly;
}

void Cache::on_command(std::span<const Bytes> words, Answered answered) {
  if (is_read(words)) return;
  const Engine::Lock lock = engine_.enter();
  on_write(words, answered);
}

// Every word is treated as a key, because dropping an entry needlessly costs only one read.
void Cache::on_write(std::span<const Bytes> words, Answered answered) {
  if (answered == Answered::no) ++unanswered_writes_;
  if (may_change_any_key(client::find_command(words))) return drop_all();
  for (const Bytes word : words.subspan(1)) drop(word);
}

void Cache::on_batch(const v1::detail::Batch& batch) {
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const std::vector<std::string> words = batch.words_of(i);
    on_command(std::vector<Bytes>(words.begin(), words.end()), answered(batch.outcome_of(i)));
  }
}

}  // namespace banyan::library
