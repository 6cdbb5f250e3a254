// ExpiryLedger: one key with a lifetime in several active sites, and what must become of the items
// that clients add to it.
//
// Invariants   If one site has always renewed the key in time, it has every item that any site has
//              acknowledged, or at least those that the renewing site has held. An item is gone
//              for good if nobody has renewed it, although another site has written the same key
//              with a long lifetime. That site's items stay.
#pragma once

#include <functional>
#include <set>

#include "programs/server/server.h"
#include "protocols/active/writes_for_test.h"

namespace banyan::sim {

class ExpiryLedger {
 public:
  // In `field`, the lifetime is that of a field which counts the items.
  enum class Kind : std::uint8_t { set, hash, sorted_set, list, stream, counter, field };
  static constexpr unsigned kKinds = 7;

  ExpiryLedger(std::string key, Kind kind) : key_(std::move(key)), kind_(kind) {}
  const std::string& key() const { return key_; }

  // Returns the command that adds a new item, and that item. There are at most 60.
  bool has_room() const { return next_item_ < 60; }
  std::pair<active::TestWords, unsigned> add_item();
  // `condition` is NX, GT or empty.
  active::TestWords renew(Duration lifetime, Bytes condition = {}) const;

  void require(unsigned item) { required_.insert(item); }
  void forbid(unsigned item) { forbidden_.insert(item); }
  void allow_all() { forbidden_.clear(); }
  void give_up() { is_given_up_ = true; }  // the key has not been renewed in time
  bool is_given_up() const { return is_given_up_; }

  std::set<unsigned> items_in(server::Server& server) const;
  // `dropped` has the values that the last resort has set aside.
  Result<> check(server::Server& server, Bytes dropped) const;

 private:
  std::set<unsigned> items_in(Bytes commands) const;

  const std::string key_;
  const Kind kind_;
  unsigned next_item_ = 0;
  std::set<unsigned> required_, forbidden_;
  bool is_given_up_ = false;
};

}  // namespace banyan::sim
