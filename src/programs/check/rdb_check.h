// RdbCheck: reads an RDB stream as a node would, and says what is in it and what is wrong, in the
// words of redis-check-rdb.
//
// Threads   None.
// Failure   What data/persist/rdb_loader.h reports; complain() tells it to people.
#pragma once

#include <optional>
#include <string>

#include "data/persist/aof_parser.h"
#include "data/persist/foreign_keys.h"
#include "data/persist/rdb_loader.h"
#include "programs/check/console.h"
#include "search/schema/changes.h"

namespace banyan::check {

class RdbCheck final : private persist::RdbSink {
 public:
  explicit RdbCheck(const Console& console) : console_(console) {}
  RdbCheck(const RdbCheck&) = delete;
  RdbCheck& operator=(const RdbCheck&) = delete;

  // The RDB that `path` begins with. False when it is not sane, which has been said then.
  // An intact one with types that Banyan lacks is an error, since there is nothing to repair.
  Result<bool> check(const std::string& path);

  // Of a sane one: where it ends, when it was made, and of which position in a history.
  std::uint64_t end() const { return loader_.offset(); }
  const std::optional<std::int64_t>& created_unix_seconds() const { return created_; }
  std::optional<persist::AofPosition> position() const;

 private:
  Result<> on_aux(Bytes key, Bytes value) override;
  Result<> on_select(std::uint64_t db) override;
  Result<> on_resize(std::uint64_t, std::uint64_t) override { return {}; }
  Result<> on_key(const persist::RdbKey& key) override;
  Result<> on_function(Bytes) override;
  Result<> on_indexes(std::uint64_t db, std::span<const Bytes> command) override;
  Result<> on_unreadable_indexes(Bytes module, const Error& error) override;
  Result<> on_module(Bytes name) override;
  Result<> on_end() override { return {}; }

  void complain(const Error& error);
  Result<> say_sum(const std::string& path);
  void say_counts();

  const Console& console_;
  persist::RdbLoader loader_{*this, {}};
  persist::ForeignKeys foreign_;
  search::Catalogs catalogs_;
  std::string refusal_;  // the first reason besides the keys for which a server would not load it
  std::uint64_t database_ = 0;
  std::uint64_t keys_ = 0, expires_ = 0, expired_ = 0;
  std::optional<std::int64_t> created_;
  std::string history_;
  std::int64_t offset_ = -1;
  std::string key_;  // that is being read, and its type
  std::optional<persist::RdbType> type_;
};

}  // namespace banyan::check
