// Transaction: the commands between MULTI and EXEC. The proxy queues them itself and sends them in
// one piece, so that no request of another client comes between them on the shared connection.
//
// Threads   It does not use threads.
// Failure   A command that cannot be part of the transaction gets an error at once, and makes EXEC
//           fail.
#pragma once

#include <string>
#include <vector>

#include "client/run_command.h"
#include "programs/proxy/pinning/key_prefix.h"

namespace banyan::proxy {

class Transaction {
 public:
  static constexpr std::size_t kBytesMax = 64UL * 1024 * 1024;

  // If `may_split`, the commands may be for different places.
  explicit Transaction(bool may_split) : may_split_(may_split) {}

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
  // Requires that the transaction is not split.
  client::Command take_command();

  // ---- A *split* transaction has commands for several places.
  bool is_split() const { return !changes_.empty(); }
  // Consecutive commands for one place.
  struct Stretch {
    client::Place place;
    Bytes commands;
    std::uint32_t count;
  };
  std::vector<Stretch> stretches() const;
  Bytes preface() const { return preface_; }
  std::uint8_t preface_count() const { return preface_count_; }
  bool is_readonly() const { return is_readonly_; }

  std::vector<KeyNames> key_names;  // one for each command, if the client is pinned to a slot

 private:
  static constexpr Bytes kMulti = "*1\r\n$5\r\nMULTI\r\n";
  // The end of a stretch, after which the place changes.
  struct Change {
    client::Place from;
    std::size_t bytes;
    std::uint32_t count;
  };
  bool move_to(client::Place place);

  std::string bytes_ = std::string(kMulti);
  std::vector<Change> changes_;
  std::string preface_;
  std::uint8_t preface_count_ = 0;
  std::uint32_t count_ = 0;
  client::Place place_ = client::kAnywhere;  // of the last command that has one
  const bool may_split_;
  bool is_refused_ = false;
  bool is_readonly_ = true;
};

}  // namespace banyan::proxy
