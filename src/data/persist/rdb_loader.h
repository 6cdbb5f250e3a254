// RdbLoader: takes an RDB stream in pieces of any size, as they come from a file or a socket, and
// hands what is in it to a sink.
//
// Vocabulary   The *sink* stores what was loaded. Consumed bytes belong to items that are complete;
//              what follows the end of the RDB (the commands of an AOF with a preamble) is never
//              consumed. A file that Valkey has compressed (rdb_unpacker.h) ends with its frame,
//              whose checksums replace that of the RDB.
// Invariants   What is loaded does not depend on how the bytes were cut. Only the current item is
//              ever buffered, and no more than once copied; an item inside one piece is not copied.
//              Of a large value, only the current element is buffered, if the sink agrees.
// Threads      None.
// Failure      corrupt: bytes that cannot be RDB, or a wrong checksum. need_more, from finish()
//              only: the stream ended too early. Errors of the sink come through as they are. After
//              an error, feed nothing more; the sink holds what came before it.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "data/persist/large_value.h"
#include "data/persist/rdb_parser.h"
#include "data/persist/rdb_unpacker.h"

namespace banyan::persist {

// All views last for the call only.
class RdbSink {
 public:
  virtual void on_version(int /*version*/) {}
  virtual Result<> on_aux(Bytes key, Bytes value) = 0;
  virtual Result<> on_select(std::uint64_t db) = 0;
  // A hint, and not to be trusted: it comes from the file.
  virtual Result<> on_resize(std::uint64_t keys, std::uint64_t keys_with_expiry) = 0;
  virtual Result<> on_key(const RdbKey& key) = 0;
  // Called before on_key() if the payload is long. A sink that needs the value and not the payload
  // returns how to build it, and later gets it from load_value().
  virtual std::optional<LargeValue::Options> on_large_value(Bytes /*key*/) { return std::nullopt; }
  virtual Result<> on_function(Bytes code) = 0;
  // Receives the definitions of search indexes, as commands for resp::index_command_of().
  virtual Result<> on_indexes(std::uint64_t /*db*/, std::span<const Bytes> /*command*/) {
    return {};
  }
  // Unless a sink decides otherwise, such definitions count as data of an unknown module.
  virtual Result<> on_unreadable_indexes(Bytes module, const Error& error) {
    return on_module(module) ? Result<>() : std::unexpected(error);
  }
  // Other data that a module keeps beside keys.
  virtual Result<> on_module(Bytes name);
  // Called after the last key, before the checksum is tested. A loader that has found a bad value
  // reports it here, because the checksum says only that something is wrong.
  virtual Result<> on_last_key() { return {}; }
  // The whole stream is in and its checksum was right.
  virtual Result<> on_end() = 0;

 protected:
  ~RdbSink() = default;
};

class RdbLoader {
 public:
  struct Limits {
    std::uint64_t item_bytes_max = std::uint64_t{64} << 30;  // one key with its value
    bool verify_checksum = true;
    std::size_t large_bytes = 128UL * 1024;  // of an item that is not in one piece
  };
  struct Progress {
    std::size_t taken = 0;  // of this piece; less than its size only when done
    bool done = false;
  };

  RdbLoader(RdbSink& sink, Limits limits) : sink_(sink), limits_(limits) {}

  Result<Progress> feed(Bytes piece);
  // There is no more to come: fine when the end item was seen.
  Result<> finish() const;

  bool done() const { return parser_.at_end() && (!is_compressed() || unpacker_->at_end()); }
  // The bytes consumed so far. Before the end of a compressed file, they count as decompressed.
  std::uint64_t offset() const {
    return is_compressed() && done() ? unpacker_->offset() : parser_.offset();
  }
  bool is_compressed() const { return unpacker_ != nullptr; }
  int version() const { return parser_.version(); }

 private:
  Result<> feed_plain(Bytes& piece);
  Result<> feed_compressed(Bytes& piece);
  Result<> fill_buffer(Bytes& piece);
  Result<> parse(Bytes& bytes);
  Result<bool> parse_item(Bytes& bytes);
  bool begin_large_value(Bytes& bytes);
  Result<bool> parse_large_value(Bytes& bytes);
  std::size_t needed() const { return large_ != nullptr ? large_->needed() : parser_.needed(); }
  Result<> located(Result<> answer) const;
  Result<> deliver(const RdbItem& item);
  Result<> deliver_aux(const RdbAux& aux);
  Result<> deliver_module(const RdbModuleAux& aux);
  Result<> verify(std::uint64_t checksum) const;
  void sum_up(const char* to);

  RdbSink& sink_;
  Limits limits_;
  RdbParser parser_;
  std::unique_ptr<RdbUnpacker> unpacker_;
  std::unique_ptr<LargeValue> large_;
  std::string buffer_;              // the start of an item whose end has not come
  std::uint64_t crc_ = 0;           // of the consumed bytes before unsummed_
  const char* unsummed_ = nullptr;  // in the bytes being parsed
};

}  // namespace banyan::persist
