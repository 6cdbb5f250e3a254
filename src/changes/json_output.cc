#include "changes/json_output.h"

#include <fmt/core.h>

#include "base/text_file.h"
#include "changes/key_json.h"
#include "client/command_facts.h"

namespace banyan::changes {
namespace {

void append_command(std::string& out, const Command& command) {
  out += fmt::format("\"db\":{},\"command\":[", command.database);
  for (const Bytes word : command.words) out += json_text(word) + ",";
  out.back() = ']';
}

Bytes first_key(const Change& change) {
  const std::span<const Bytes> words = change.commands[0].words;
  const client::CommandFacts* facts = client::find_command(words);
  const std::size_t at = facts == nullptr ? 0 : client::find_first_key(*facts, words);
  return at == 0 ? Bytes() : words[at];
}

}  // namespace

std::string json_line(const Change& change) {
  std::string line = fmt::format("{{\"offset\":{},", change.offset);
  if (change.is_transaction) {
    line += "\"transaction\":[";
    for (const Command& command : change.commands) {
      line += '{';
      append_command(line, command);
      line += "},";
    }
    line.back() = ']';
  } else {
    append_command(line, change.commands[0]);
  }
  return line + "}";
}

// What only a module can read stands as the bytes of the snapshot.
std::string json_line(std::int64_t database, const persist::RdbKey& key) {
  const auto line = json_key(static_cast<std::uint64_t>(database), key);
  if (line) return *line;
  return fmt::format("{{\"db\":{},\"key\":{},\"type\":\"unknown\",\"value\":{}}}", database,
                     json_text(key.key), json_hex(key.payload));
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
  add_line("{\"snapshot\":\"begin\"}");
}

void JsonOutput::add_key(std::int64_t database, const persist::RdbKey& key, int) {
  const std::string line = json_line(database, key);
  if (!line.empty()) add_line(line, key.key);
}

void JsonOutput::add_function(Bytes code) {
  add_line(fmt::format("{{\"library\":{}}}", json_text(code)));
}

void JsonOutput::end_snapshot(const StreamPosition& at) {
  add_line(fmt::format("{{\"snapshot\":\"end\",\"offset\":{}}}", at.at.offset));
}

void JsonOutput::add(const Change& change) {
  add_line(json_line(change), writer_->wants_keys() ? first_key(change) : Bytes());
}

void JsonOutput::add_line(Bytes line, Bytes key) {
  lines_.text += line;
  lines_.text += '\n';
  if (!writer_->wants_keys()) return;
  lines_.keys += key;
  lines_.ends.push_back({lines_.text.size(), lines_.keys.size()});
}

// ---- Writing.

void JsonOutput::send(const std::optional<StreamPosition>& position, bool noted, Task done) {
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
