// CommandWriter: encodes the commands for one key at the end of a string.
//
// Threads   None.
#pragma once

#include <string>

#include "data/encodings/recipe.h"
#include "data/persist/value_progress.h"
#include "resp/header_line.h"

namespace banyan::persist {

class CommandWriter final : public encodings::RecipeWriter {
 public:
  CommandWriter(std::string& out, Bytes key, const encodings::Division& division,
                ValueProgress& progress)
      : out_(out), key_(key), division_(division), progress_(progress) {}
  CommandWriter(const CommandWriter&) = delete;
  CommandWriter& operator=(const CommandWriter&) = delete;
  ~CommandWriter() { end_series(); }

  Bytes key() const { return key_; }
  bool takes_blocks() const { return division_.takes_blocks; }
  ValueProgress& progress() const { return progress_; }

  using RecipeWriter::command;
  void command(Bytes name, std::span<const Bytes> arguments) override {
    begin(name, arguments.size());
    for (const Bytes each : arguments) word(each);
  }
  // For a command whose key is not its second word.
  void words(std::initializer_list<Bytes> all) {
    begin(all.size());
    for (const Bytes each : all) word(each);
  }
  // The caller adds that many words after the key, and may write the last one in parts.
  void begin(Bytes name, std::size_t arguments) {
    begin(2 + arguments);
    word(name);
    word(key_);
  }
  void word(Bytes text) {
    append_word(out_, text);
    progress_.spend(text.size());
  }
  void begin_word(std::size_t size) { append_header(out_, '$', size); }
  void part(Bytes text) {
    out_ += text;
    progress_.spend(text.size());
  }
  void end_word() { out_ += "\r\n"; }

  // Adds an item to a *series*: commands of one name that each take many items. The caller spends
  // the work.
  void item(Bytes name, std::initializer_list<Bytes> words) {
    constexpr std::size_t kItemsMax = 64, kBytesMax = 64UL * 1024;  // the first as in Redis
    series_ = name;
    for (const Bytes each : words) append_word(items_, each);
    words_ += words.size();
    if (words_ == kItemsMax * words.size() || items_.size() >= kBytesMax) end_series();
  }

  void spend(std::size_t work) override { progress_.spend(work); }
  std::size_t work_left() const override { return progress_.work; }
  bool is_for_banyan() const override { return division_.is_for_banyan; }

 private:
  static void append_header(std::string& to, char type, std::size_t value) {
    char header[resp::kHeaderMax];
    to.append(Bytes(header, resp::write_header(header, type, value)));
  }
  static void append_word(std::string& to, Bytes text) {
    append_header(to, '$', text.size());
    to.append(text).append("\r\n");
  }
  void begin(std::size_t words) {
    end_series();
    append_header(out_, '*', words);
    ++progress_.commands;
  }
  void end_series() {
    if (words_ == 0) return;
    begin(series_, std::exchange(words_, 0));
    out_ += items_;
    items_.clear();
  }
  std::shared_ptr<void>& any_notes() override { return progress_.notes; }

  std::string& out_;
  const Bytes key_;
  const encodings::Division& division_;
  ValueProgress& progress_;
  Bytes series_;
  std::string items_;
  std::size_t words_ = 0;  // in items_
};

}  // namespace banyan::persist
