#include "data/persist/value_list.h"

#include <fmt/core.h>

#include <memory>

#include "data/encodings/disputed_lengths.h"
#include "data/persist/owned_entry.h"
#include "data/persist/ziplist.h"
#include "data/values/list.h"

namespace banyan::persist {

using encodings::ListEnd;
using encodings::ListNode;
using encodings::Listpack;
using encodings::ListpackValue;
using encodings::Quicklist;
using store::Entry;
using values::List;
using values::ListView;

namespace {

// What precedes each node of a quicklist.
constexpr std::uint64_t kPlain = 1;
constexpr std::uint64_t kPacked = 2;

// Takes the pack.
void append_node(Quicklist& list, Listpack pack) {
  if (pack.empty()) return pack.destroy();  // some old version wrote it
  if (!encodings::has_disputed_entry(pack)) return list.append(ListNode::adopt(pack));
  IntegerText room;
  for (auto at = pack.begin(); at != pack.end(); at = pack.after(at))
    list.push(ListEnd::tail, ListpackValue::of(pack.text(at, room)));
  pack.destroy();
}

Result<> read_ziplist(RdbReader& reader, Quicklist& list) {
  std::string scratch;
  TRY(const Bytes bytes, reader.string(scratch));
  const auto pack = listpack_of_ziplist(bytes);
  if (!pack) return reader.corrupt("invalid ziplist");
  append_node(list, *pack);
  return {};
}

Result<> read_node(RdbReader& reader, Quicklist& list) {
  std::string scratch;
  TRY(const std::uint64_t container, reader.length());
  TRY(Bytes bytes, reader.string(scratch));
  if (container == kPlain) {
    if (bytes.empty()) return reader.corrupt("a list has an empty node");
    list.append(ListNode::plain(bytes));
  } else if (container == kPacked) {
    if (!encodings::accept_listpack(bytes, scratch)) return reader.corrupt("invalid listpack");
    append_node(list, Listpack::copy_of(bytes));
  } else {
    return reader.corrupt(fmt::format("a list has a node of the unknown kind {}", container));
  }
  return {};
}

class ListLoader final : public CountedLoader {
 public:
  ListLoader(RdbType type, Bytes key, const values::EncodingLimits& limits)
      : type_(type),
        limits_(limits),
        entry_(Entry::make_collection(key, values::Type::list)),
        list_(&List(entry_->body(), limits).refill()) {}

  Entry* take() override {
    if (list_->size() == 0) return nullptr;
    List(entry_->body(), limits_).settle();
    return entry_.release();
  }
  std::size_t forget() override {
    const std::size_t bytes = entry_->memory_bytes();
    list_ = &List(entry_->body(), limits_).refill();
    return bytes;
  }

 private:
  Result<std::uint64_t> read_head(RdbReader& reader) override {
    return type_ == RdbType::list_ziplist ? 1 : reader.length();
  }
  Result<> read_element(RdbReader& reader) override {
    if (type_ == RdbType::list_quicklist_2) return read_node(reader, *list_);
    if (type_ != RdbType::list) return read_ziplist(reader, *list_);
    std::string scratch;
    TRY(const Bytes text, reader.string(scratch));
    list_->push(ListEnd::tail, ListpackValue::of(text));
    return {};
  }

  const RdbType type_;
  const values::EncodingLimits& limits_;
  OwnedEntry entry_;
  Quicklist* list_;  // of the entry
};

}  // namespace

bool append_list(std::string& out, const Entry& entry, Compression compression,
                 ValueProgress& progress) {
  const ListView list(entry.body());
  if (list.is_listpack()) {
    append_length(out, 1);
    append_length(out, kPacked);
    append_string(out, list.pack().bytes(), compression);
    progress.spend(list.pack().bytes().size());
    return true;
  }
  const auto nodes = list.quicklist().nodes();
  if (progress.next == 0) append_length(out, nodes.size());
  for (; progress.next < nodes.size() && !progress.is_piece_over(); ++progress.next) {
    const ListNode& node = nodes[progress.next];
    append_length(out, node.is_plain() ? kPlain : kPacked);
    if (node.is_compressed()) {
      append_lzf(out, node.stored(), node.bytes());
    } else {
      append_string(out, node.stored(), compression);
    }
    progress.spend(node.stored().size());
  }
  return progress.next == nodes.size();
}

std::unique_ptr<ValueLoader> list_loader(RdbType type, Bytes key,
                                         const values::EncodingLimits& limits) {
  return std::make_unique<ListLoader>(type, key, limits);
}

}  // namespace banyan::persist
