#include "sim/history/history_follower.h"

#include "base/number.h"
#include "resp/request_writer.h"

namespace banyan::sim {
namespace {

constexpr Duration kRetryDelay = 20ms;
constexpr Duration kBeat = 100ms;
constexpr std::size_t kMarkSize = 40;

std::string lower(Bytes word) {
  std::string text(word);
  for (char& c : text) c = static_cast<char>(c >= 'A' && c <= 'Z' ? c + 32 : c);
  return text;
}

}  // namespace

void HistoryFollower::start(const Address& to) {
  to_ = to;
  connect_again();
  beat();
}

// A primary may wait for an acknowledgement before it sends anything.
void HistoryFollower::beat() {
  if (state_ == State::stream) acknowledge();
  loop().call_after(kBeat, [this] { beat(); });
}

void HistoryFollower::connect_again() {
  state_ = State::greeting;
  unread_.clear();
  parser_.reset();
  connect(to_);
  send(resp::encode_command({"REPLCONF", "capa", "eof", "capa", "psync2"}));
}

void HistoryFollower::on_end() {
  state_ = State::idle;
  loop().call_after(kRetryDelay, [this] { connect_again(); });
}

void HistoryFollower::on_bytes(Bytes bytes) {
  unread_ += bytes;
  for (bool goes_on = true; goes_on && is_open();) {
    if (state_ == State::stream) {
      goes_on = take_commands();
    } else {
      goes_on = state_ == State::payload ? take_payload() : take_line();
    }
  }
}

bool HistoryFollower::take_line() {
  const std::size_t end = unread_.find('\n');
  if (end == std::string::npos) return false;
  std::string line = unread_.substr(0, end);
  unread_.erase(0, end + 1);
  if (line.ends_with('\r')) line.pop_back();
  if (!line.empty()) on_line(line);  // an empty one only says that the node is there
  return true;
}

void HistoryFollower::on_line(Bytes line) {
  if (line.starts_with('-')) {  // it cannot now
    close();
    return on_end();
  }
  if (line == "+OK") {
    send(resp::encode_command({"PSYNC", id_, std::to_string(offset_ < 0 ? -1 : offset_ + 1)}));
  } else if (state_ == State::length) {
    mark_ = line.starts_with("$EOF:") ? line.substr(5) : Bytes();
    payload_ = mark_.empty() ? parse_unsigned(line.substr(1)).value_or(0) : 0;
    state_ = State::payload;
  } else if (line.starts_with("+FULLRESYNC ")) {
    is_lost_ = offset_ >= 0;
    id_ = line.substr(12, kMarkSize);
    offset_ = parse_int(line.substr(13 + kMarkSize)).value_or(0);
    state_ = State::length;
  } else if (line.starts_with("+CONTINUE")) {
    if (line.size() > 10) id_ = line.substr(10, kMarkSize);
    state_ = State::stream;
    acknowledge();
  }
}

bool HistoryFollower::take_payload() {
  std::size_t size = std::min(payload_, unread_.size());
  bool is_whole = size == payload_;
  if (!mark_.empty()) {
    const std::size_t at = unread_.find(mark_);
    is_whole = at != std::string::npos;
    size = is_whole ? at + mark_.size() : 0;
  }
  unread_.erase(0, size);
  payload_ -= mark_.empty() ? size : 0;
  if (!is_whole) return false;
  state_ = State::stream;
  acknowledge();
  return true;
}

// Takes all whole commands; false.
bool HistoryFollower::take_commands() {
  Bytes rest = unread_;
  std::vector<Bytes> words;
  while (!rest.empty()) {
    words.clear();
    if (parser_.parse(rest, {}, words) != resp::RequestParser::Outcome::command) break;
    rest.remove_prefix(parser_.consumed());
    offset_ += static_cast<std::int64_t>(parser_.consumed());
    if (!words.empty()) on_command(words);
  }
  unread_.erase(0, unread_.size() - rest.size());
  return false;
}

void HistoryFollower::on_command(const std::vector<Bytes>& words) {
  Words command(words.begin(), words.end());
  command[0] = lower(command[0]);
  if (command[0] == "replconf" || command[0] == "ping") return acknowledge();
  if (command[0] == "publish" && command[1] == "follower") last_sign_ = command[2];
  if (command[0] == "multi") {
    block_.emplace();
    block_database_ = database_;
  } else if (command[0] == "exec") {
    if (history_) history_->log(offset_, block_database_, std::move(*block_));
    block_.reset();
  } else if (command[0] == "select") {
    database_ = static_cast<unsigned>(parse_unsigned(command[1]).value_or(0));
    if (block_) block_->push_back(std::move(command));
  } else if (block_) {
    block_->push_back(std::move(command));
  } else {
    if (history_) history_->log(offset_, database_, {std::move(command)});
  }
}

void HistoryFollower::acknowledge() {
  send(resp::encode_command({"REPLCONF", "ACK", std::to_string(offset_)}));
}

}  // namespace banyan::sim
