// VisibleKeys: the keys of one database as clients may list and count them, which is without those
// of the hidden tables (keyspace.h). Keyspace::scan() leaves these out by itself.
//
// Threads   The caller holds all partitions, reads them shared, or runs alone.
// Failure   None.
#pragma once

#include "data/store/keyspace.h"

namespace banyan::store {

class VisibleKeys {
 public:
  VisibleKeys(const Keyspace& keyspace, unsigned database)
      : keyspace_(keyspace), database_(database), tables_(keyspace.database(database)) {}

  std::uint64_t size() const;
  std::uint64_t expiring_count() const;
  std::uint64_t hashes_with_expiry() const;

  const Table* table(std::uint32_t number) const;  // null if it is hidden or empty
  // The first table from `from` on that has an expiry, or null. Sets `from` to the one after it.
  const Table* next_expiring(std::uint32_t& from) const;
  void for_each(const Table::Visit& visit) const;
  // Any entry, each about as likely; null when there is none.
  const Entry* random_entry(Rng& rng) const;

 private:
  template <class Figure>
  std::uint64_t sum_of_hidden(const Figure& figure) const;

  const Keyspace& keyspace_;
  const unsigned database_;
  const TableSet& tables_;
};

}  // namespace banyan::store
