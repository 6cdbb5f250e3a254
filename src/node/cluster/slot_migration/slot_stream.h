// SlotStream: sends the keys of some slots, as they are when it begins, and then the writes to them
// since.
//
// Vocabulary   Writes are *collected* from the log while the keys are being sent. The *mark* is a
//              position in the log behind which no writes are collected.
// Threads      The main worker's.
// Failure      result() says why keys or writes cannot be sent.
#pragma once

#include <deque>

#include "client/transport/connection.h"
#include "data/log/reader.h"
#include "node/cluster/slot_migration/digest_walk.h"
#include "node/cluster/slot_migration/slot_filter.h"
#include "node/storage/command_format.h"
#include "node/storage/key_delay.h"

namespace banyan::node {

class SlotStream final : private RdbTarget {
 public:
  // `on_refused` is called for each error that the other side answers. The connection and the set
  // of slots must outlive this.
  using OnRefused = std::function<void(const std::string& error)>;
  SlotStream(Node& node, AbandonedWalks& abandoned, client::Connection& connection,
             const cluster::SlotSet& slots, const encodings::Division& division,
             OnRefused on_refused);
  ~SlotStream();
  SlotStream(const SlotStream&) = delete;
  SlotStream& operator=(const SlotStream&) = delete;

  // Runs a slice; true if it could continue at once.
  bool step();
  // Sends the collected writes, and those that follow.
  void send_writes();
  // Calls `send_more` when all that is collected now has been handed to the connection.
  void after_writes(Task send_more);
  // Alone on the node: the mark is the present end of the log.
  void mark() { mark_ = node_.log().next(); }
  bool is_at_mark() const { return mark_ && reader_->position() == *mark_; }

  const Result<>& result() const { return result_; }
  bool is_copied() const { return is_copied_; }  // all keys have been handed to the connection
  std::uint64_t keys() const { return walk_->keys_total(); }
  std::uint64_t keys_sent() const { return walk_->keys_done(); }
  std::uint64_t collected() const { return collected_bytes_; }
  std::uint64_t collected_without_disk() const;  // 0 while the disk takes them
  std::uint64_t lag() const { return static_cast<std::uint64_t>(reader_->lag_bytes()); }

 private:
  struct Commands {
    std::string text;
    std::size_t count = 0;
    friend std::size_t heap_bytes(const Commands& commands) { return heap_bytes(commands.text); }
  };

  struct Piece {
    ParcelPtr commands = {};
    std::size_t count = 0;
    Task then = {};  // instead of commands
  };

  bool collect();
  void close_piece();
  void send_collected();
  void on_chunk(const Chunk& chunk) override;
  void on_end() override;
  void on_failure(const Error& error) override { result_ = std::unexpected(error); }
  std::size_t bytes_behind() const override { return connection_.unsent(); }
  void send(Commands commands);
  void flush();

  Node& node_;
  Worker& worker_;
  Spool& spool_;
  std::uint64_t losses_seen_;  // of the spool
  AbandonedWalks& abandoned_;
  client::Connection& connection_;
  const OnRefused on_refused_;
  SlotFilter filter_;
  KeyDelay delay_;  // of the walk
  std::unique_ptr<RdbWalk> walk_;
  std::shared_ptr<CommandFormat> format_;
  std::uint64_t commands_sent_ = 0;  // of the walk
  std::unique_ptr<log::Reader> reader_;
  std::optional<log::Offset> mark_;
  std::deque<Piece> collected_;
  store::Charge open_memory_{node_.keyspace().snapshots().memory()};
  Commands open_;  // follows the pieces
  std::uint64_t collected_bytes_ = 0;
  // The size and the charge of each piece that the connection still holds.
  std::deque<std::pair<std::size_t, store::Charge>> unsent_;
  std::size_t unsent_bytes_ = 0;
  bool is_copied_ = false, sends_writes_ = false;
  Result<> result_;
};

}  // namespace banyan::node
