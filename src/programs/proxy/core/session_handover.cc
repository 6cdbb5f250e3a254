// A session goes on in another process: what it is, in words, and its stream.
#include "base/number.h"
#include "programs/proxy/core/worker.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

// As much as a session holds that waits; and names of channels.
constexpr std::size_t kMovableBytes = 128 * 1024, kMovableNames = 32 * 1024;
constexpr std::size_t kFactWords = 13;  // words before the channels, and its CLIENT commands
constexpr char kTracking = 't', kDurability = 'd';  // a channel begins with its way, a digit

std::int64_t read_number(Bytes word) { return parse_int(word).value_or(0); }

std::string write_marked(char mark, const client::Words& command) {
  std::string word(1, mark);
  resp::append_command(word, std::vector<Bytes>(command.begin(), command.end()));
  return word;
}

client::Words read_marked(Bytes word) {
  std::vector<Bytes> command;
  resp::RequestParser parser;
  (void)parser.parse(word.substr(1), {.authenticated = true}, command);
  return {command.begin(), command.end()};
}

}  // namespace

// What belongs together ends where it has begun. Only this process can decrypt its connections.
bool Session::may_move() const {
  std::size_t names = 0;
  for (const auto& [way, name] : channels_) names += name.size() + 16;
  return names <= kMovableNames && transaction_ == nullptr && !is_watching() && !begins_watch_ &&
         !has_lost_watch_ && !ends_ && !is_overdue_ && held_.size() <= kMovableBytes &&
         !stream_->is_encrypted();
}

bool Session::may_leave() const {
  return is_open() && pending_ == 0 && output_.empty() && may_move();
}

std::string Session::describe_for_successor() const {
  std::vector<std::string> words = {
      pool_.pool().name,
      std::to_string(facts_.id),
      std::to_string((worker_.loop().now() - facts_.since) / 1ms),
      facts_.name,
      facts_.library,
      facts_.library_version,
      std::to_string(access_.protocol),
      std::to_string(access_.database),
      access_.user,
      access_.password,
      std::string(is_logged_in_ ? "1" : "0") + std::to_string(static_cast<int>(replies_)),
      std::string(user()),
      held_.all()};
  for (const auto& [way, name] : channels_)
    words.push_back(std::to_string(static_cast<int>(way)) + name);
  for (const client::Words& command : access_.tracking)
    words.push_back(write_marked(kTracking, command));
  if (access_.writer != 0) words.push_back(write_marked(kDurability, access_.durability));
  std::string out;
  resp::append_command(out, std::vector<Bytes>(words.begin(), words.end()));
  return out;
}

std::unique_ptr<Stream> Session::leave() {
  forget_channels();
  stream_->detach();
  std::unique_ptr<Stream> stream = std::move(stream_);
  worker_.retire(*this);
  return stream;
}

void Session::resume(Words words) {
  if (words.size() < kFactWords) return close();
  facts_.since -= read_number(words[2]) * 1ms;
  facts_.name = words[3];
  facts_.library = words[4];
  facts_.library_version = words[5];
  is_logged_in_ = words[10].starts_with('1');
  replies_ = static_cast<ReplyMode>(read_number(words[10].substr(1)));
  held_.append(words[12]);
  written_at_ = worker_.loop().now() + 1us;  // at the latest
  Access access = {.protocol = static_cast<int>(read_number(words[6])),
                   .database = read_number(words[7]),
                   .user = std::string(words[8]),
                   .password = std::string(words[9])};
  for (const Bytes word : words.subspan(kFactWords))
    if (word[0] == kTracking) {
      access.tracking.push_back(read_marked(word));
      access.tracker = facts_.id;
    } else if (word[0] == kDurability) {
      access.durability = read_marked(word);
      access.writer = facts_.id;
    }
  enter(access);
  if (access_.is_tracking()) on_forgotten();
  if (const SharedUsers& users = worker_.users()) {
    const auto user = users->find(words[11]);
    if (user == nullptr || !user->rights().is_on()) return close();
    guard_->set_user(user);
  }
  if (guard_ != nullptr) guard_->set_user_name(user(), worker_.loop().now());
  for (const Bytes word : words.subspan(kFactWords)) {
    if (word[0] == kTracking || word[0] == kDurability) continue;
    const auto way = static_cast<Channels::Way>(read_number(word.substr(0, 1)));
    const auto& [channel, is_new] = channels_.emplace(way, word.substr(1));
    if (is_new) pool_.channels(access_).add(*this, *channel);
  }
  update_way();
  if (!held_.empty()) worker_.schedule(*this);
}

}  // namespace banyan::proxy
