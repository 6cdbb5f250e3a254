// Copies: how a site that is new, or lacks writes that the others have trimmed, gets slots whole.
//
// How it works It takes the other site's keys and state of the slots in place of its own. Then it
//              writes again, as new writes, what it had changed unseen by the other site. So the
//              sites agree by the usual merge, whatever is written again.
//              Traces tell what each side changed: a key or cell that one side lacks, and that the
//              other has not changed, was removed; sums are added; of two values the later stays.
//              A slot that is too large to be sent in one step is streamed (streamed_copy.h).
// Threads      The caller is alone on the node.
// Failure      Of a list or stream that both changed, elements that one side removed may return. Of
//              a string that both edited (APPEND, SETBIT, PFADD), or a filter, the later one stays.
#pragma once

#include "protocols/active/site.h"

namespace banyan::active {

bool is_large(const store::Entry& entry);
bool is_large(Slot slot, Data& data);

// Some slots of another site.
struct Copy {
  struct Key {
    Bytes commands{};             // that make it
    persist::OwnedEntry large{};  // if it has been built already
  };
  Bytes state;  // a SlotState
  std::map<KeyName, Key> keys;
  std::vector<Bytes> functions;  // the libraries
};

// What the copying site has in the first of the slots, up to a large one. It sends a digest of each
// key, and the copy leaves out the values that are equal. It holds them, since its keys may change
// meanwhile.
struct Offer {
  static Offer of(const Slots& slots, std::size_t bytes, Data& data);

  std::string digests;
  std::vector<std::pair<KeyName, std::string>> keys;  // with the commands that make them
};

// The first of these slots: about so many bytes of their keys. Only the first may be large.
// `digests`: of an Offer.
std::string make_copy(const Site& site, const Slots& slots, Bytes digests, std::size_t bytes,
                      Data& data);

// The result holds views of both arguments. Its state is empty if `bytes` cannot be read.
Copy read_copy(Bytes bytes, const Offer& offer);

// `sites`: all names. Returns the slots that it had; none if it cannot be read, or has other slots
// than `wanted`.
Slots take_copy(Site& site, Copy& copy, const Slots& wanted, std::span<const std::string> sites,
                Data& data);

}  // namespace banyan::active
