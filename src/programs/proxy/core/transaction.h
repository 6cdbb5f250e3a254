// Transaction: the commands between MULTI and EXEC. The proxy queues them itself and sends them in
// one piece, so that no request of another client comes between them on the shared connection.
//
// Threads   It does not use threads.
// Failure   A command that cannot be part of the transaction gets an error at once, and makes EXEC
//           fail.
#pragma once

#include <string>

#include "client/run_command.h"
#include "programs/proxy/pinning/key_prefix.h"

namespace banyan::proxy {

class Transaction {
 public:
  // Returns the text of an error, or an empty text. `is_for_servers` is false for a command that
  // must not reach a server.
  std::string add(const client::Router& router, std::span<const Bytes> words, bool is_for_servers);
  // The server gets the script ahead of MULTI. It is too late for that once EXEC has answered
  // NOSCRIPT, because the other commands have run by then.
  void load_first(Bytes script);
  // The same for any encoded command, unless it is there already. Returns false if there are too
  // many.
  bool send_first(Bytes command);
  void refuse() { is_refused_ = true; }

  bool is_refused() const { return is_refused_; }
  std::size_t count() const { return count_; }
  std::size_t bytes() const { return preface_.size() + bytes_.size(); }
  client::Place place() const { return place_; }
  // Returns the commands with MULTI and EXEC around them. The reply to EXEC is the last one.
  client::Command take_command();

  std::vector<KeyNames> key_names;  // one for each command, if the client is pinned to a slot

 private:
  std::string bytes_ = "*1\r\n$5\r\nMULTI\r\n";
  std::string preface_;
  std::uint8_t preface_count_ = 0;
  std::uint32_t count_ = 0;
  client::Place place_ = client::kAnywhere;
  bool is_refused_ = false;
  bool is_readonly_ = true;
};

}  // namespace banyan::proxy
