// The commands for arrays, which are included like those of commands.inc. Indices are unsigned and
// have 64 bits.

// ---- Writing by index. These return how many positions they have filled or emptied.
R<std::int64_t> arset(Word key, Word index, const Words& values) {
  return go<std::int64_t>({"ARSET", key, index}, values);
}
R<std::int64_t> armset(Word key, const Words& indices_and_values) {
  return go<std::int64_t>({"ARMSET", key}, indices_and_values);
}
R<std::int64_t> ardel(Word key, const Words& indices) {
  return go<std::int64_t>({"ARDEL", key}, indices);
}
R<std::int64_t> ardelrange(Word key, Word first, Word last) {
  return go<std::int64_t>({"ARDELRANGE", key, first, last});
}

// ---- Writing at the cursor. These return the index of the last value.
R<std::uint64_t> arinsert(Word key, const Words& values) {
  return go<std::uint64_t>({"ARINSERT", key}, values);
}
R<std::uint64_t> arring(Word key, Word size, const Words& values) {
  return go<std::uint64_t>({"ARRING", key, size}, values);
}

// ---- Reading.
R<std::optional<std::string>> arget(Word key, Word index) {
  return go<std::optional<std::string>>({"ARGET", key, index});
}
R<std::vector<std::optional<std::string>>> armget(Word key, const Words& indices) {
  return go<std::vector<std::optional<std::string>>>({"ARMGET", key}, indices);
}
R<std::vector<std::optional<std::string>>> argetrange(Word key, Word first, Word last) {
  return go<std::vector<std::optional<std::string>>>({"ARGETRANGE", key, first, last});
}
R<std::vector<std::optional<std::string>>> arlastitems(Word key, Word count,
                                                       const Words& more = {}) {
  return go<std::vector<std::optional<std::string>>>({"ARLASTITEMS", key, count}, more);
}
// Returns the elements with their indices, and passes over empty positions.
R<std::vector<std::pair<std::uint64_t, std::string>>> arscan(Word key, Word first, Word last,
                                                             const Words& more = {}) {
  return go<std::vector<std::pair<std::uint64_t, std::string>>>({"ARSCAN", key, first, last}, more);
}
R<std::int64_t> arcount(Word key) { return go<std::int64_t>({"ARCOUNT", key}); }
R<std::uint64_t> arlen(Word key) { return go<std::uint64_t>({"ARLEN", key}); }
