// Batch: the commands of a Pipeline and their replies. The commands for each group are sent
// together, as one request.
//
// Invariants   Commands for one key run in their order, also when some are sent again because their
//              slot has moved or their server was replaced.
// Threads      One at a time.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/facts/command_facts.h"
#include "library/call.h"

namespace banyan::v1::detail {

// Checks that a command can be added to a transaction, and updates `place`, the place of all keys
// of the transaction so far. `may_watch` means that the command runs before MULTI.
std::optional<Error> join_place(const client::Router& router, std::span<const banyan::Bytes> words,
                                client::Place& place, bool may_watch = false);

class Batch {
 public:
  Batch() {
    bytes_.reserve(1024);
    items_.reserve(16);
  }
  std::size_t add(const Line& line);
  std::size_t size() const { return items_.size(); }
  Found find(std::size_t number) const;
  Outcome outcome_of(std::size_t number) const;
  std::vector<std::string> words_of(std::size_t number) const;
  std::string first_key() const;  // of the first command that has a key; otherwise empty

  // Sends all commands to `place`, regardless of the names of their keys.
  void go_to(client::Place place) { place_ = place; }
  void run(library::Engine& engine, const client::CallOptions& options);
  // Runs the commands between MULTI and EXEC.
  void run_atomic(library::Engine& engine, const client::CallOptions& options);
  std::optional<Error> join_places(const client::Router& router, client::Place& place) const;
  enum class Committed : std::uint8_t { yes, no, again };
  // Makes one attempt. Returns `no` if a key that `session` watches has changed, and `again` if the
  // server could not run the transaction.
  Committed commit(library::Engine& engine, const client::CallOptions& options,
                   client::SessionId session);
  // The server's error, after commit() has returned `again`.
  const Error& refusal() const { return *refusal_; }

 private:
  using Numbers = std::vector<std::size_t>;
  struct Item {
    std::size_t begin, end;  // offsets in bytes_
    const client::CommandFacts* facts;
  };

  Bytes bytes_of(std::size_t number) const {
    return Bytes(bytes_).substr(items_[number].begin, items_[number].end - items_[number].begin);
  }
  std::string key_of(std::size_t number) const;  // its first key, or empty
  bool can_join_others(const client::Router& router, std::size_t number) const;
  bool blocks(std::size_t number) const;
  client::Place place_of(const client::Router& router, std::size_t number) const;
  client::Command command_for(const client::Router& router, const Numbers& numbers,
                              const client::CallOptions& options) const;
  void run_segment(library::Engine& engine, Numbers numbers, const client::CallOptions& options);
  void run_once(library::Engine& engine, const Numbers& numbers,
                const client::CallOptions& options);
  void run_alone(library::Engine& engine, std::size_t number, const client::CallOptions& options);
  void read(const library::Call& call, const Numbers& numbers);
  void fail(const Numbers& numbers, const Error& error);
  void fail_all(const Error& error);

  std::optional<client::Place> place_;
  std::string bytes_;
  std::vector<Item> items_;
  std::vector<Node> replies_;  // empty until it has run
  std::map<std::size_t, Error> failures_;
  std::optional<Error> refusal_;
  std::shared_ptr<std::vector<Owner>> storages_;
};

}  // namespace banyan::v1::detail
