#include "sim/worlds/resp_client.h"

#include "resp/request_writer.h"

namespace banyan::sim {

namespace {

bool is_message(const resp::Value& value) {
  if (value.kind != resp::Value::Kind::push && value.kind != resp::Value::Kind::array) return false;
  return value.items.size() == 3 &&
         (value.items[0].text == "message" || value.items[0].text == "smessage");
}

std::string request_of(const RespClient::Words& words) {
  const std::vector<Bytes> views(words.begin(), words.end());
  std::string request;
  resp::append_command(request, views);
  return request;
}

}  // namespace

void RespClient::connect(NodeId node, std::uint16_t port) {
  client_.connect(node, port);
  questions_.clear();
  replies_.clear();
  parser_ = resp::ReplyParser();
  stage_.wait_until("a connection",
                    [this] { return client_.state() != Client::State::connecting; });
  id_ = std::to_string(call({"CLIENT", "ID"}).integer);
}

void RespClient::say(const Words& words) { client_.send(request_of(words)); }

RespClient::Ticket RespClient::ask_all(std::span<const Words> commands) {
  std::string requests;
  for (const Words& words : commands) {
    requests += request_of(words);
    std::string& question = questions_.emplace_back();
    for (const std::string& word : words) question += (question.empty() ? "" : " ") + word;
  }
  client_.send(requests);
  return Ticket{questions_.size() - 1};
}

void RespClient::listen() {
  if (client_.received().empty()) return;
  std::vector<resp::Value> values;
  if (!parser_.feed(client_.take(), values)) stage_.fail("what came is no reply");
  for (resp::Value& value : values) {
    if (is_message(value)) {
      heard_.push_back(value.items[2].text);
    } else {
      heard_before_reply_ = heard_.size();
      replies_.push_back(std::move(value));
    }
  }
}

bool RespClient::is_answered(Ticket ticket) {
  listen();
  return static_cast<std::size_t>(ticket) < replies_.size();
}

resp::Value RespClient::reply(Ticket ticket) {
  const auto number = static_cast<std::size_t>(ticket);
  stage_.wait_until("a reply to " + questions_[number],
                    [&] { return is_answered(ticket) || !client_.is_connected(); });
  if (is_answered(ticket)) return replies_[number];
  return resp::Value::of_text(resp::Value::Kind::error,
                              stage_.is_over() ? "the play is over" : "the connection has ended");
}

const std::vector<std::string>& RespClient::heard() {
  listen();
  return heard_;
}

}  // namespace banyan::sim
