// ChecksumFormat: writes nothing but a checksum of all entries, at the end. Two servers with the
// same data get the same one, whatever their encodings and the order of their tables.
//
// How it works  It is the sum of the hashes of all keys and elements. The hash of an element
//               depends on its key, and on its position where that matters. The groups of a stream
//               and the links of a vector set do not count.
// Invariants    Servers of different versions compare it, so it must never change.
// Threads       See EntryFormat.
#pragma once

#include "data/persist/entry_format.h"

namespace banyan::persist {

class ChecksumFormat final : public EntryFormat {
 public:
  void select(std::string& /*out*/, unsigned database) override { database_ = database; }
  bool append(std::string& out, const store::Entry& entry, ValueProgress& progress) override;
  void end(std::string& out) override;

 private:
  bool add_text(const store::Entry& entry, ValueProgress& progress);
  bool add_stream(const store::Entry& entry, ValueProgress& progress);
  bool add_vector_set(const store::Entry& entry, ValueProgress& progress);
  bool add_saved_form(const store::Entry& entry, ValueProgress& progress);

  unsigned database_ = 0;
  std::uint64_t sum_ = 0;
};

}  // namespace banyan::persist
