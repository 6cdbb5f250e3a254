#include "changes/json_output.h"

#include <algorithm>

#include "base/check.h"
#include "base/number.h"
#include "base/text_file.h"
#include "changes/key_json.h"
#include "client/facts/command_facts.h"

namespace banyan::changes {
namespace {

void write_command_members(json::Writer& out, const Command& command) {
  out.members({{"db", command.database}, {"command", json::list_of_bytes(command.words)}});
}

void write_command(json::Writer& out, const Command& command) {
  out.begin_object();
  write_command_members(out, command);
  out.end_object();
}

void write_change(json::Writer& out, Bytes shard, const Change& change) {
  DCHECK(change.is_transaction ? !change.commands.empty() : change.commands.size() == 1);
  out.begin_object();
  if (!shard.empty()) out.member("shard", shard);
  out.member("offset", change.offset);
  if (change.is_transaction) {
    out.member("transaction", json::list(change.commands, write_command));
  } else {
    write_command_members(out, change.commands[0]);
  }
  out.end_object();
}

// Returns nullopt if the change concerns all keys, as does a transaction that contains FLUSHALL.
std::optional<Bytes> first_key(const Change& change) {
  std::optional<Bytes> first;
  for (const Command& command : change.commands) {
    const client::CommandFacts* facts = client::find_command(command.words);
    const std::size_t at = facts == nullptr ? 0 : client::find_first_key(*facts, command.words);
    if (at == 0 && !equals_ignoring_case(command.words[0], "publish")) return std::nullopt;
    if (at != 0 && !first) first = command.words[at];
  }
  return first;
}

// Published messages change no data, so they share one subject and do not pile up.
std::string subject_of(const Change& change) {
  const auto publishes = [](const Command& command) {
    return equals_ignoring_case(command.words[0], "publish") ||
           equals_ignoring_case(command.words[0], "spublish");
  };
  if (std::ranges::all_of(change.commands, publishes)) return LineSubjects::of_other("publish", "");
  return LineSubjects::of_other("command", json::write(json::list(change.commands, write_command)));
}

// Calls `write` with the members that precede those of a key.
void with_origin(Bytes shard, std::optional<std::int64_t> offset, const auto& write) {
  if (shard.empty()) return offset ? write({{"offset", *offset}}) : write({});
  offset ? write({{"shard", shard}, {"offset", *offset}}) : write({{"shard", shard}});
}

void write_held(json::Writer& out, json::Members first, const Key& key, const Held& held) {
  const auto dumped = as_rdb_key(key.key, held);
  if (!held.dump.empty() && !dumped)
    return write_unknown_key(out, first, key.database, key.key, held.dump);
  const auto entry = dumped ? load_entry(*dumped) : persist::OwnedEntry();
  if (!entry) return write_unknown_key(out, first, key.database, key.key, dumped->payload);
  if (*entry != nullptr)
    return write_key(out, first, static_cast<std::uint64_t>(key.database), *dumped, **entry);
  out.begin_object();
  out.members(first);
  out.members(
      {{"db", key.database}, {"key", json::bytes(key.key)}, {"type", "none"}, {"value", nullptr}});
  out.end_object();
}

void write_value(json::Writer& out, Bytes shard, const Key& key, const Held& held,
                 std::optional<std::int64_t> offset) {
  with_origin(shard, offset, [&](json::Members first) { write_held(out, first, key, held); });
}

}  // namespace

std::string json_line(const Change& change, Bytes shard) {
  return json::write([&](json::Writer& out) { write_change(out, shard, change); });
}

std::string value_line(Bytes shard, const Key& key, const Held& held,
                       std::optional<std::int64_t> offset) {
  return json::write([&](json::Writer& out) { write_value(out, shard, key, held, offset); });
}

JsonOutput::JsonOutput(Env& env, OutputOwner& owner, std::unique_ptr<LineWriter> writer,
                       std::string position_path)
    : env_(env),
      owner_(owner),
      writer_(std::move(writer)),
      position_path_(std::move(position_path)) {}

void JsonOutput::start(Found found) {
  const auto opened = std::make_shared<Result<>>();
  env_.main_loop().offload(
      [this, opened] { *opened = writer_->open(); },
      [this, opened, found = std::move(found)]() mutable {
        if (!*opened) return owner_.on_fatal_error(opened->error());
        Files& files = env_.files();
        if (!position_path_.empty() && files.exists(position_path_)) {
          const Result<std::string> text = read_text_file(files, position_path_);
          const std::optional<Progress> progress = text ? parse_progress(*text) : std::nullopt;
          if (!progress)
            return owner_.on_fatal_error(
                {Errc::err, position_path_ + " does not contain a valid position; remove the file "
                                             "to begin with a snapshot"});
          noted_ = *progress;
          noted_.may_be_ahead = files.exists(open_path());
        }
        found(noted_);
      });
}

// ---- Adding lines.

void JsonOutput::write_beginning(const Part& part) {
  if (part.shard.empty()) return write_general("begin", json::object({{"snapshot", "begin"}}));
  const auto write_run = [](json::Writer& out, const SlotRuns::value_type& run) {
    out.array({run.first, run.second});
  };
  write_general("begin", json::object({{"shard", part.shard},
                                       {"snapshot", "begin"},
                                       {"slots", json::list(runs_of(part.slots), write_run)}}));
}

void JsonOutput::begin_snapshot(const Part& part, Bytes) {
  has_lost_position_ = true;
  // If the source has changed between one shard and all shards, the old positions are obsolete too.
  for (ShardProgress& shard : noted_.shards)
    if (shard.name == part.shard || shard.name.empty() || part.shard.empty()) shard.settled.reset();
  write_beginning(part);
}

void JsonOutput::add_key(Bytes shard, std::int64_t database, const persist::RdbKey& key, int) {
  const Result<persist::OwnedEntry> entry = load_entry(key);
  if (entry && *entry == nullptr) return;
  const auto line = [&](json::Writer& out) {
    with_origin(shard, std::nullopt, [&](json::Members first) {
      if (!entry) return write_unknown_key(out, first, database, key.key, key.payload);
      write_key(out, first, static_cast<std::uint64_t>(database), key, **entry);
    });
  };
  write_key_line(line, database, key.key, false);
}

void JsonOutput::add_function(Bytes code) {
  write_general("library", json::object({{"library", json::bytes(code)}}));
}

void JsonOutput::end_snapshot(Bytes shard, const StreamPosition& at) {
  if (shard.empty())
    return write_ending(shard, json::object({{"snapshot", "end"}, {"offset", at.at.offset}}));
  write_ending(shard,
               json::object({{"shard", shard}, {"snapshot", "end"}, {"offset", at.at.offset}}));
}

void JsonOutput::add(Bytes shard, const Change& change) {
  json::append(lines_.text, [&](json::Writer& out) { write_change(out, shard, change); });
  end_line(writer_->wants_keys() ? first_key(change) : std::nullopt,
           writer_->subjects() != nullptr ? subject_of(change) : "");
}

void JsonOutput::add_value(Bytes shard, const Key& key, const Held& held,
                           std::optional<std::int64_t> offset) {
  write_key_line([&](json::Writer& out) { write_value(out, shard, key, held, offset); },
                 key.database, key.key, held.dump.empty());
}

// A consumer of a single shard receives that shard's FLUSHALL, and other slots do not concern it,
// so it needs no extra lines.
void JsonOutput::doubt(const Part& part, bool) {
  if (part.shard.empty()) return;
  write_beginning(part);
  write_ending(part.shard, json::object({{"shard", part.shard}, {"snapshot", "end"}}));
  owner_.on_discarded(part.slots);
}

void JsonOutput::write_ending(Bytes shard, const json::Item& line) {
  json::append(lines_.text, line);
  end_line(std::nullopt, LineSubjects::of_other("end", shard));
}

void JsonOutput::write_general(Bytes kind, const json::Item& line) {
  const std::size_t begin = lines_.text.size();
  json::append(lines_.text, line);
  end_line(std::nullopt, LineSubjects::of_other(kind, Bytes(lines_.text).substr(begin)));
}

void JsonOutput::write_key_line(const json::Item& line, std::int64_t database, Bytes key,
                                bool is_deletion) {
  json::append(lines_.text, line);
  const LineSubjects* const subjects = writer_->subjects();
  end_line(key, subjects != nullptr ? subjects->of_key(database, key) : "", is_deletion);
}

void JsonOutput::end_line(std::optional<Bytes> key, Bytes subject, bool is_deletion) {
  lines_.text += '\n';
  if (!writer_->wants_keys()) return;
  lines_.keys += key.value_or(Bytes());
  lines_.subjects += subject;
  lines_.ends.push_back({.line = lines_.text.size(),
                         .key = lines_.keys.size(),
                         .subject = lines_.subjects.size(),
                         .has_empty_key = key && key->empty(),
                         .is_deletion = is_deletion});
}

// ---- Writing.

void JsonOutput::send(Progress progress, bool noted, Done done) {
  // A position is stored only after complete lines, and the writer has an entry for each line.
  CHECK(lines_.text.empty() || lines_.text.back() == '\n');
  CHECK(!writer_->wants_keys() ||
        lines_.text.size() == (lines_.ends.empty() ? 0 : lines_.ends.back().line));
  auto batch = std::make_shared<Batch>();
  batch->lines = std::exchange(lines_, {});
  if (std::exchange(has_lost_position_, false)) batch->before = noted_;
  // Consumers skip the lines that they already have.
  for (ShardProgress& shard : progress.shards) shard.sent = 0;
  progress.differs = false;
  if (noted) batch->after = noted_ = std::move(progress);
  try_to_send(batch, std::move(done));
}

void JsonOutput::try_to_send(const std::shared_ptr<Batch>& batch, Done done) {
  env_.main_loop().offload(
      [this, batch] { batch->outcome = write(*batch); },
      [this, batch, done = std::move(done)]() mutable {
        if (batch->outcome) {
          owner_.on_recovered();
          return done(true);
        }
        const Error error =
            std::move(batch->outcome.error()).in("cannot write to " + writer_->name());
        if (!writer_->may_recover()) return owner_.on_fatal_error(error);
        owner_.on_trouble(error);
        env_.main_loop().call_after(kRetryPause, [this, batch, done = std::move(done)]() mutable {
          try_to_send(batch, std::move(done));
        });
      });
}

Result<> JsonOutput::write(Batch& batch) {
  if (!position_path_.empty()) {
    if (!is_marked_open_) TRY_DO(write_whole_file(env_.files(), open_path(), ""));
    is_marked_open_ = true;
    if (batch.before) TRY_DO(note(*batch.before));
    batch.before.reset();
  }
  TRY_DO(writer_->write(batch.lines));
  batch.lines = {};  // a retry only has to store the position
  if (!batch.after || position_path_.empty()) return {};
  TRY_DO(writer_->sync());
  return note(*batch.after);
}

Result<> JsonOutput::note(const Progress& progress) {
  Files& files = env_.files();
  const auto has_news = [](const ShardProgress& shard) {
    return shard.settled || !shard.name.empty();
  };
  if (std::ranges::any_of(progress.shards, has_news))
    return write_whole_file(files, position_path_, to_text(progress) + "\n");
  if (!files.exists(position_path_)) return {};
  TRY_DO(files.remove(position_path_));
  return files.sync_directory(directory_of(position_path_));
}

// A failure to remove the file is harmless. The next run is then more careful than necessary.
void JsonOutput::finish() {
  if (!position_path_.empty()) (void)env_.files().remove(open_path());
}

}  // namespace banyan::changes
