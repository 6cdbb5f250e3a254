#include "changes/json_output.h"

#include "base/check.h"
#include "base/text_file.h"
#include "changes/key_json.h"
#include "client/command_facts.h"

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

void write_change(json::Writer& out, const Change& change) {
  DCHECK(change.is_transaction ? !change.commands.empty() : change.commands.size() == 1);
  out.begin_object();
  out.member("offset", change.offset);
  if (change.is_transaction) {
    out.member("transaction", json::list(change.commands, write_command));
  } else {
    write_command_members(out, change.commands[0]);
  }
  out.end_object();
}

Bytes first_key(const Change& change) {
  const std::span<const Bytes> words = change.commands[0].words;
  const client::CommandFacts* facts = client::find_command(words);
  const std::size_t at = facts == nullptr ? 0 : client::find_first_key(*facts, words);
  return at == 0 ? Bytes() : words[at];
}

}  // namespace

std::string json_line(const Change& change) {
  return json::write([&](json::Writer& out) { write_change(out, change); });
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
        if (!*opened) return owner_.on_hopeless(opened->error());
        std::optional<StreamPosition> position;
        if (!position_path_.empty() && env_.files().exists(position_path_)) {
          const Result<std::string> text = read_text_file(env_.files(), position_path_);
          position = text ? parse_position(*text) : std::nullopt;
          if (!position)
            return owner_.on_hopeless(
                {Errc::err,
                 position_path_ + " has no position; remove it to begin with a snapshot"});
        }
        found(std::move(position));
      });
}

// ---- What is added.

void JsonOutput::begin_snapshot() {
  has_new_snapshot_ = true;
  write_line(json::object({{"snapshot", "begin"}}));
}

void JsonOutput::add_key(std::int64_t database, const persist::RdbKey& key, int) {
  const Result<persist::OwnedEntry> entry = load_entry(key);
  if (entry && *entry == nullptr) return;
  const auto line = [&](json::Writer& out) {
    if (!entry) return write_unknown_key(out, {}, database, key.key, key.payload);
    write_key(out, {}, static_cast<std::uint64_t>(database), key, **entry);
  };
  write_line(line, key.key);
}

void JsonOutput::add_function(Bytes code) {
  write_line(json::object({{"library", json::bytes(code)}}));
}

void JsonOutput::end_snapshot(const StreamPosition& at) {
  write_line(json::object({{"snapshot", "end"}, {"offset", at.at.offset}}));
}

void JsonOutput::add(const Change& change) {
  write_line([&](json::Writer& out) { write_change(out, change); },
             writer_->wants_keys() ? first_key(change) : Bytes());
}

void JsonOutput::add_line(Bytes line, Bytes key) {
  DCHECK(!line.contains('\n'));
  lines_.text += line;
  end_line(key);
}

void JsonOutput::write_line(const json::Item& line, Bytes key) {
  json::append(lines_.text, line);
  end_line(key);
}

void JsonOutput::end_line(Bytes key) {
  lines_.text += '\n';
  if (!writer_->wants_keys()) return;
  lines_.keys += key;
  lines_.ends.push_back({lines_.text.size(), lines_.keys.size()});
}

// ---- Writing.

void JsonOutput::send(const std::optional<StreamPosition>& position, bool noted, Task done) {
  // A position is noted only behind whole lines, and the writer knows of each of them.
  CHECK(lines_.text.empty() || lines_.text.back() == '\n');
  CHECK(!writer_->wants_keys() ||
        lines_.text.size() == (lines_.ends.empty() ? 0 : lines_.ends.back().line));
  auto batch = std::make_shared<Batch>();
  batch->lines = std::exchange(lines_, {});
  if (noted && !position_path_.empty()) batch->position = position;
  batch->forgets_position = std::exchange(has_new_snapshot_, false) && !position_path_.empty();
  try_to_send(batch, std::move(done));
}

void JsonOutput::try_to_send(const std::shared_ptr<Batch>& batch, Task done) {
  env_.main_loop().offload(
      [this, batch] { batch->outcome = write(*batch); },
      [this, batch, done = std::move(done)]() mutable {
        if (batch->outcome) return done();
        const Error error = std::move(batch->outcome.error()).in("write to " + writer_->name());
        if (!writer_->may_recover()) return owner_.on_hopeless(error);
        owner_.on_trouble(error);
        env_.main_loop().call_after(kRetryPause, [this, batch, done = std::move(done)]() mutable {
          try_to_send(batch, std::move(done));
        });
      });
}

Result<> JsonOutput::write(Batch& batch) {
  Files& files = env_.files();
  if (batch.forgets_position && files.exists(position_path_)) {
    TRY_DO(files.remove(position_path_));
    TRY_DO(files.sync_directory(directory_of(position_path_)));
  }
  if (!batch.lines.text.empty()) TRY_DO(writer_->write(batch.lines));
  batch.lines = {};  // a second attempt has only the position left
  if (!batch.position) return {};
  TRY_DO(writer_->sync());
  return write_whole_file(files, position_path_, to_text(*batch.position) + "\n");
}

}  // namespace banyan::changes
