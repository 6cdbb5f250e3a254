// TestSite: one site without a server: real commands on a keyspace, the core, and a replica of the
// core that reads the same log. Sites take each other's sections by a call.
#pragma once

#include "base/pages_for_test.h"
#include "commands/collections/hash_access.h"
#include "commands/keys.h"
#include "commands/keys/families.h"
#include "data/documents/text.h"
#include "data/values/document_body.h"
#include "protocols/active/copies/copy.h"
#include "protocols/active/peers.h"
#include "protocols/active/site_rules.h"
#include "resp/request_writer.h"

namespace banyan::active {

class TestSite final : public Data {
 public:
  static const commands::Registry& registry() {
    static const commands::Registry commands(keys::data_families());
    return commands;
  }

  // Only one whose keys lie `by_slot` can copy, or be copied.
  TestSite(unsigned number, const std::vector<std::string>& names, bool by_slot = false,
           const commands::Registry& known = registry())
      : names_(names),
        number_(number),
        keyspace_({.databases = 2, .secret = {1, 2}, .by_slot = by_slot}),
        registry_(known),
        rules_(known, [](Bytes) {}) {
    rules_.set_site_number(number);
    rules_.set_unlogged(merging_);
    context_.site = &rules_;
    rules_.lifetimes().horizon.has_parked = [this] { return !site_->journal().parkings().empty(); };
    rules_.lifetimes().horizon.parks = [this](auto&, unsigned database, Bytes key, bool) {
      (void)site_->index_some(SIZE_MAX);
      const auto begins = [](const Edit& edit) { return edit.begins_key; };
      return site_of_last(site_->journal(), database, key, begins, peers_->kept_by_all()) !=
             site_->name();
    };
    // In every other site, each volume of the journal counts as on disk as soon as it is full.
    if (number % 2 == 1) {
      shelf_->use_pages(make_test_pages);
      shelf_->set_limit(0);
    }
    start();
  }
  // Empty, as new.
  void start() {
    for (unsigned database = 0; database < 2; ++database) (void)keyspace_.detach(database);
    set_site(std::make_unique<Site>(names_[number_], keyspace_.secret(), shelf_));
    replica_ = std::make_unique<Site>(names_[number_], keyspace_.secret());
    certain_.assign(names_.size(), 0);
    certain_[number_] = store::kNever;
    rules_.lifetimes().horizon.final_before = 0;
    conflicts.clear();
    dropped.clear();
    write_note(Note::slots, pack_all(Slots::all(), false));
  }
  // The replica goes on from a snapshot of itself, as a new writer.
  void fail_over() { load(replica_->save()); }

  Site& site() { return *site_; }
  Rules& rules() { return rules_; }
  Peers& peers() { return *peers_; }
  std::vector<std::string> others() const {
    std::vector<std::string> names = names_;
    return std::erase(names, names_[number_]), names;
  }
  std::vector<Section> sections() const {
    std::vector<Section> all;
    for (auto number = site_->journal().first(); number < site_->journal().end(); ++number)
      all.push_back(site_->journal().at(number));
    return all;
  }
  UnixMs& clock() { return context_.now; }

  // As a client. The reply as RESP.
  std::string call(const std::vector<std::string>& given) {
    const Command words(given.begin(), given.end());
    std::string reply = invoke(client_, words).second;
    const commands::Effects& effects = context_.effects;
    std::string logged(effects.encoded());
    if (effects.verbatim() && effects.dirty() > 0) resp::append_command(logged, words);
    if (!logged.empty()) log(0, logged, 0);
    return reply;
  }
  void flush() {
    (void)run(0, Command{"FLUSHDB"});
    log(0, resp::encode_command({"FLUSHDB"}), 0);
  }
  // Deletes the expired keys and fields, as an eviction does while other sites may renew them.
  void expire() {
    for (const auto& [name, value] : content()) {
      context_.expiry = commands::ExpiryMode::remove;
      context_.effects.begin(true);
      commands::Database database(context_, 0);
      (void)collections::expire_fields(database, keyspace_.key(name), SIZE_MAX);
      if (context_.effects.count() > 0) log(0, context_.effects.encoded(), 0);
    }
  }

  // Up to `count` sections that it lacks, and then the report. False if nothing has changed.
  bool take(TestSite& other, std::size_t count = SIZE_MAX) {
    const Progress before = site_->has();
    Block out(*this);
    for (const Section& section : other.sections()) {
      if (section.lacking_in(site_->has()).empty()) continue;
      if (count-- == 0) break;
      Packer packed;
      section.pack(packed);
      Unpacker in(packed.bytes);
      const Section sent = Section::unpack(in);
      do verdict = site_->take(sent, Slots::all(), out);
      while (verdict == Site::TakeResult::busy);
      if (verdict != Site::TakeResult::taken) break;
    }
    site_->finish(out);
    if (site_->has().has(other.site().has())) hear(other);
    (void)peers_->on_report(other.site().name(),
                            other.peers().report(Slots::all(), other.site().has()));
    return site_->has() != before;
  }
  void maintain(std::size_t journal_bytes = SIZE_MAX) {
    while (site_->write_repairs(*this, SIZE_MAX) ||
           site_->parked().restore_early(peers_->stable(), std::ranges::min(certain_), *this) ||
           peers_->trim({journal_bytes}, *this)) {
    }
    site_->write_floor(peers_->confirmed(), *this);
    (void)site_->take_garbage();
  }
  Plan plan(TestSite& other) {
    return make_plan(Standing::of(*site_, Slots::all(), *this),
                     Standing::of(other.site(), Slots::all(), other), number_ > other.number_);
  }
  void copy(TestSite& other, const Slots& slots = Slots::all()) {
    writer_ += 2;
    copy_next_piece(other, slots);
  }
  void copy_next_piece(TestSite& other, const Slots& slots) {
    const std::string copy = make_copy(other.site().pack(slots), slots, other);
    Copy read = read_copy(copy);
    const std::size_t before = transactions;
    CHECK(take_copy(*site_, read, slots, writer_ - 1, *this) == slots.slots() &&
          transactions == before + 1);
  }

  // Of database 0; whatever the order in a table.
  std::map<std::string, std::string> content() {
    std::map<std::string, std::string> all;
    keyspace_.for_each(0, [&](const store::Entry& entry) {
      std::string commands;
      append_as_cells(commands, entry);
      std::vector<std::string> parts;
      Writes writes(commands, 0, 0);
      while (const Write* const write = writes.next()) describe(*write, parts);
      if (type_of(entry) == Type::document)
        parts[0] = json_of(values::DocumentBody::of(entry.body()));
      if (type_of(entry) != Type::list) std::ranges::sort(parts);
      std::string& text = all[std::string(entry.key())];
      for (const std::string& part : parts) text += (text.empty() ? "" : " ") + part;
      text += groups_text(entry, true);
    });
    return all;
  }

  bool run(unsigned database, std::span<const Bytes> words) override {
    merging_.database = database;
    ++commands_run;
    if (short_name(words[0]) == short_name("flushdb")) return keyspace_.detach(database), true;
    return invoke(merging_, words).first;
  }
  void log(unsigned database, Bytes commands, unsigned) override {
    std::string entry =
        resp::encode_command({"PING", Site::stamp_text(writer_) + std::to_string(context_.now)});
    resp::append_command(entry, {"MULTI"});
    resp::append_command(entry, {"SELECT", std::to_string(database)});
    resp::append_command(entry += commands, {"EXEC"});
    ++transactions;
    logged_bytes += entry.size();
    site_->read(entry);
    for (Bytes rest = entry; !(rest = replica_->read(rest, kReplicaStepBytes)).empty();)
      ++replica_pauses;
    while (const std::shared_ptr<Volume> volume = shelf_->begin_move()) {
      volume->compute_checksums();
      volume->checksums.enable();
      shelf_->end_move(*volume, true);
    }
    shelf_->begin_round_of_checks();
    (void)shelf_->take_garbage();
    CHECK(site_->last_own() == replica_->last_own());
  }
  void insert(unsigned database, persist::OwnedEntry entry) override {
    const store::Key key = keyspace_.key(entry->key());
    commands::Database(context_, database).insert(key, entry.release());
  }
  store::Keyspace& keyspace() override { return ++lookups, keyspace_; }
  UnixMs now() const override { return context_.now; }
  void on_conflict(Conflict conflict) override { conflicts.push_back(std::move(conflict)); }
  bool write(unsigned database, std::span<const Bytes> words, std::string& logged) override {
    rules_.capture(&logged);
    const bool has_run = run(database, words);
    return rules_.capture(nullptr), has_run;
  }
  void set_aside(unsigned, Bytes commands) override {
    std::vector<std::string> parts;
    Writes writes(commands, 0, 0);
    while (const Write* const each = writes.next()) describe(*each, parts);
    dropped += "[";
    for (const std::string& part : parts) dropped += (dropped.ends_with('[') ? "" : " ") + part;
    dropped += "]";
  }
  std::map<std::string, std::string> libraries() const override { return {}; }
  std::map<unsigned, std::string> catalogs() const override { return {}; }

  std::string dropped;  // the values that were set aside
  std::vector<Conflict> conflicts;
  std::size_t transactions = 0;  // in its log
  std::size_t logged_bytes = 0;
  std::size_t replica_pauses = 0;
  std::size_t lookups = 0;       // about three for each time that the merge finds a key
  std::size_t commands_run = 0;  // by the merge
  Site::TakeResult verdict = Site::TakeResult::taken;  // of the last section

 private:
  static constexpr std::size_t kReplicaStepBytes = 512;

  void load(const std::string& saved) {
    for (auto* const each : {&site_, &replica_}) {
      *each = std::make_unique<Site>(names_[number_], keyspace_.secret(), shelf_);
      CHECK((*each)->load(saved));
    }
    set_site(std::move(site_));
  }
  void set_site(std::unique_ptr<Site> site) {
    site_ = std::move(site);
    peers_.emplace(*site_);
    peers_->set_names(others());
    ++writer_;
  }
  // This site has all that the other has. See ExpiryHorizon.
  void hear(TestSite& other) {
    certain_[other.number_] = other.site().has().has(site_->trimmed()) ? other.clock() : 0;
    for (const Section& section : sections())
      for (std::size_t each = 0; each < names_.size(); ++each)
        if (each != number_ &&
            !section.is_in(each == other.number_ ? other.site().has() : peers_->has(names_[each])))
          certain_[each] = std::min(certain_[each], static_cast<UnixMs>(section.time / kTimePerMs));
    for (std::size_t each = 0; each < names_.size(); ++each)
      site_->parked().passed[names_[each]] = certain_[each];
    rules_.lifetimes().horizon.final_before = std::ranges::min(certain_);
  }

  static void describe(const Write& write, std::vector<std::string>& parts) {
    const Edit edit = read_edit(write, write.keys().first);
    if (edit.action == Edit::Action::list)
      parts.insert(parts.end(), write.words.begin() + 2, write.words.end());
    if (edit.action == Edit::Action::deadline)
      parts.push_back("until:" + std::to_string(*edit.deadline));
    if (edit.change == Change::field_deadline)
      parts.push_back(std::string(edit.cells[0].name) + ":until:" + std::string(write.words[2]));
    for (const Edit::Cell& cell :
         edit.action == Edit::Action::put ? edit.cells : decltype(edit.cells)()) {
      const Bytes value = edit.type == Type::stream ? write.words.back() : cell.value;
      if (edit.type == Type::stream && value == "y") continue;  // stands in for a deleted entry
      parts.push_back(std::string(cell.name) + (cell.name.empty() || value.empty() ? "" : "=") +
                      std::string(value));
    }
  }

  std::pair<bool, std::string> invoke(commands::Session& session, std::span<const Bytes> words) {
    const commands::Found found = registry_.resolve(words);
    context_.effects.begin(true);
    if (found.spec == nullptr || found.spec->run == nullptr ||
        !found.spec->arity.accepts(words.size()))
      return {false, "-ERR"};
    std::vector<commands::KeyPosition> positions;
    (void)commands::find_keys(*found.spec, words, positions);
    std::vector<store::Key> keys;
    for (const commands::KeyPosition& each : positions)
      keys.push_back(keyspace_.key(words[each.word]));
    // This is what the Runner of a site chooses.
    const bool must_remove = has(found.spec->flags, commands::Flag::write) &&
                             !has(found.spec->flags, commands::Flag::probes);
    context_.expiry = &session != &client_ ? commands::ExpiryMode::ignore
                      : must_remove        ? commands::ExpiryMode::remove
                                           : commands::ExpiryMode::hide;
    resp::Output output;
    resp::ReplyWriter reply(output, session.protocol);
    commands::Call call{.words = words,
                        .keys = keys,
                        .spec = *found.spec,
                        .session = session,
                        .db = commands::Database(context_, session.database),
                        .reply = reply,
                        .registry = registry_,
                        .string_bytes_max = 1 << 20};
    const Result<> result = rules_.run(call, found.id);
    return {result.has_value(), result ? output.text() : "-" + result.error().reply_line()};
  }

  const std::vector<std::string> names_;
  const unsigned number_;
  std::vector<UnixMs> certain_;  // by site
  Writer writer_ = (number_ + 1) * Writer{1'000'000'000};
  store::Keyspace keyspace_;
  commands::Context context_{.keyspace = keyspace_, .rng = Rng(1), .now = 1'700'000'000'000};
  commands::Session client_{.authenticated = true}, merging_{.authenticated = true};
  const commands::Registry& registry_;
  Rules rules_;
  const std::shared_ptr<Shelf> shelf_ = std::make_shared<Shelf>();
  std::unique_ptr<Site> site_, replica_;
  std::optional<Peers> peers_;
};

class TestSites : public std::deque<TestSite> {
 public:
  explicit TestSites(unsigned count, bool by_slot = false,
                     const commands::Registry& known = TestSite::registry()) {
    std::vector<std::string> names;
    for (unsigned i = 0; i < count; ++i) names.emplace_back(1, static_cast<char>('a' + i));
    for (unsigned i = 0; i < count; ++i) emplace_back(i, names, by_slot, known);
  }
  void advance(UnixMs ms) {
    for (TestSite& site : *this) site.clock() += ms;
  }
  // Until each has all that the others have.
  void exchange() {
    for (bool any = true; std::exchange(any, false);)
      for (TestSite& site : *this)
        for (TestSite& other : *this) any = (&site != &other && site.take(other)) || any;
  }
  // Also repairs and expiry. False if they do not come to rest.
  bool settle() {
    for (int round = 0; round < 20; ++round) {
      exchange();
      for (TestSite& site : *this) site.expire();
      for (TestSite& site : *this) site.maintain();
      if (std::ranges::all_of(*this, [](TestSite& site) { return site.site().is_at_rest(); }))
        return true;
    }
    return false;
  }
  bool agree() {
    return std::ranges::all_of(*this,
                               [&](TestSite& site) { return site.content() == front().content(); });
  }
};

}  // namespace banyan::active
