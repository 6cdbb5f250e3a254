// ColdRead: all that a stub says about its key, and room for its record. It stays valid whatever
// happens to the key meanwhile. cold_segment.h explains the terms.
//
// Threads   It is made under the lock of the stub's partition, and then belongs to one thread at a
//           time.
#pragma once

#include "data/store/cold_segment.h"
#include "data/store/entry.h"

namespace banyan::store {

struct ColdRead {
  ColdRead(unsigned its_database, Bytes its_key, const ColdValue& its_value, UnixMs its_expiry,
           std::uint32_t its_access)
      : database(its_database),
        key(its_key),
        value(its_value),
        expiry(its_expiry),
        access(its_access),
        pin(*value.place.segment) {}
  ColdRead(unsigned its_database, const Entry& stub)
      : ColdRead(its_database, stub.key(), stub.cold(), stub.expiry(), stub.access()) {}

  // Returns whether the entry is a stub for the same record.
  bool is_for(const Entry& entry) const { return entry.is_cold() && entry.cold().place.id() == id; }
  // Fills `record`. It blocks.
  void perform() {
    record->resize(value.place.size);
    accept(value.place.segment->read(value.place.offset, *record));
  }
  // Checks the bytes that have been put into `record`, or replaces them by the error.
  void accept(Result<> outcome) {
    if (outcome) outcome = ColdSegment::verify(value.place, *record);
    if (!outcome) record = std::unexpected(std::move(outcome).error());
  }

  unsigned database;
  std::string key;
  ColdValue value;
  UnixMs expiry;
  std::uint32_t access;
  ColdPin pin;
  std::uint64_t id = value.place.id();
  Result<std::string> record = std::string();
};

}  // namespace banyan::store
