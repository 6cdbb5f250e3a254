// RespClient: a client that speaks RESP and follows a script (stage.h).
//
// Vocabulary   What it *hears* are the messages of channels; everything else that comes is a reply,
//              in the order of the questions.
// Threads      None. Must not outlive its Stage.
// Failure      A reply that cannot come any more is an error, "the connection has ended"; when the
//              play is over, "the play is over".
#pragma once

#include <deque>
#include <span>

#include "resp/reply_parser.h"
#include "sim/kernel/client.h"
#include "sim/kernel/stage.h"

namespace banyan::sim {

class RespClient {
 public:
  using Words = std::vector<std::string>;
  // Where a reply will be.
  enum class Ticket : std::size_t {};

  // Lives on `machine`.
  RespClient(Stage& stage, NodeId machine) : stage_(stage), client_(stage.world(), machine) {}

  void connect(NodeId node, std::uint16_t port);  // and waits until it is
  void close() { client_.close(); }
  bool is_connected() const { return client_.is_connected(); }

  // For what has no reply.
  void say(const Words& words);
  Ticket ask(const Words& words) { return ask_all({&words, 1}); }
  // Sends a pipeline in one piece. The ticket is that of the last reply.
  Ticket ask_all(std::span<const Words> commands);
  bool is_answered(Ticket ticket);
  resp::Value reply(Ticket ticket);  // waits for it
  resp::Value call(const Words& words) { return reply(ask(words)); }
  const std::string& id() const { return id_; }  // as CLIENT ID says

  // The texts of all messages so far.
  const std::vector<std::string>& heard();
  // How many of them came before the last reply.
  std::size_t heard_before_reply() const { return heard_before_reply_; }

 private:
  void listen();

  Stage& stage_;
  Client client_;
  std::string id_;
  resp::ReplyParser parser_;
  std::vector<std::string> questions_;
  std::vector<resp::Value> replies_;
  std::vector<std::string> heard_;
  std::size_t heard_before_reply_ = 0;
};

}  // namespace banyan::sim
