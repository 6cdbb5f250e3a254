#include "sim/history/history_client.h"

#include "resp/request_writer.h"

namespace banyan::sim {
namespace {

void append(std::string& to, const Words& words) {
  resp::append_command(to, std::vector<Bytes>(words.begin(), words.end()));
}

}  // namespace

void HistoryClient::start(History& history, const Address& to) {
  leave();
  history_ = &history;
  client_ = history.add_client();
  database_ = 0;
  parser_ = resp::ReplyParser();
  id_.clear();
  connect(to);
  expected_.push_back(kNobody);
  send(resp::encode_command({"HELLO", "3"}));
  ask(0, {{"client", "id"}});
}

void HistoryClient::leave() {
  if (is_open()) history_->end(client_);
  expected_.clear();
  close();
}

void HistoryClient::on_end() {
  history_->end(client_);
  expected_.clear();
}

void HistoryClient::select(unsigned database) {
  if (std::exchange(database_, database) == database) return;
  expected_.push_back(kNobody);
  send(resp::encode_command({"SELECT", std::to_string(database)}));
}

void HistoryClient::ask(unsigned database, std::vector<Words> commands, bool is_transaction) {
  select(database);
  const bool is_reset = commands[0][0] == "reset";
  std::string bytes;
  if (is_transaction) append(bytes, {"multi"});
  for (const Words& words : commands) append(bytes, words);
  if (is_transaction) {
    append(bytes, {"exec"});
    expected_.insert(expected_.end(), commands.size() + 1, kNobody);
  }
  expected_.push_back(history_->ask({.client = client_,
                                     .database = database,
                                     .commands = std::move(commands),
                                     .is_transaction = is_transaction}));
  if (is_reset) {  // to RESP2 and database 0
    append(bytes, {"hello", "3"});
    expected_.push_back(kNobody);
    database_ = 0;
  }
  send(bytes);
}

void HistoryClient::ask_silently(Words command) {
  std::string bytes;
  append(bytes, {"client", "reply", "skip"});
  append(bytes, command);
  (void)history_->ask({.client = client_, .database = database_, .commands = {std::move(command)}});
  send(bytes);
}

void HistoryClient::on_bytes(Bytes bytes) {
  const bool was_free = is_free();
  std::vector<resp::Value> replies;
  const auto parsed = parser_.feed(bytes, replies);
  for (resp::Value& reply : replies) on_reply(std::move(reply));
  if (!parsed) {
    history_->hear(client_, "what is no reply at all", parsed.error().describe());
    leave();
  } else if (!was_free && is_free() && on_free) {
    on_free();
  }
}

void HistoryClient::on_reply(resp::Value reply) {
  const bool is_message = reply.kind == resp::Value::Kind::push && reply.items.size() == 3 &&
                          reply.items[0].text == "message";
  if (is_message) return history_->hear(client_, reply.items[1].text, reply.items[2].text);
  if (expected_.empty())
    return history_->hear(client_, "a reply to no question", resp::to_text(reply));
  const std::size_t operation = expected_.front();
  expected_.pop_front();
  if (operation == kNobody) return;
  if (id_.empty()) id_ = std::to_string(reply.integer);
  history_->answer(operation, std::move(reply));
}

}  // namespace banyan::sim
