#include "search/rows/tree.h"

#include "base/packing.h"

namespace banyan::search::tree {
namespace {

Tree head(char kind, std::uint64_t number) {
  Tree out(1, kind);
  pack_number(out, number);
  return out;
}

}  // namespace

Tree null() { return head('n', 0); }
Tree text(Bytes value) { return head('t', value.size()).append(value); }
Tree integer(std::uint64_t value) { return head('i', value); }
Tree real(double value) { return head('r', std::bit_cast<std::uint64_t>(value)); }
Tree begin_list(std::size_t items) { return head('l', items); }
Tree begin_map(std::size_t pairs) { return head('m', pairs); }

Tree list(const std::vector<Tree>& items) {
  Tree out = begin_list(items.size());
  for (const Tree& item : items) out += item;
  return out;
}

Tree map(const std::vector<Member>& members) {
  Tree out = begin_map(members.size());
  for (const auto& [name, value] : members) out.append(text(name)).append(value);
  return out;
}

// The nodes are in the order of the reply, so only their number must be kept.
void write(resp::ReplyWriter& reply, Bytes packed) {
  Unpacker in(packed);
  for (std::size_t left = 1; left > 0; --left) {
    const char kind = in.fixed<char>();
    if (kind == 't') {
      reply.bulk(in.text());
    } else if (kind == 'i') {
      reply.integer(static_cast<std::int64_t>(in.number()));
    } else if (kind == 'r') {
      reply.real(std::bit_cast<double>(in.number()));
    } else if (const std::size_t count = in.count();
               (kind == 'l' || kind == 'm') && left <= packed.size()) {
      kind == 'l' ? reply.array(count) : reply.map(count);
      left += kind == 'l' ? count : 2 * count;
    } else {
      reply.null();
    }
  }
}

}  // namespace banyan::search::tree
