// Full copies: how a site gets whole slots if it is new, or lacks writes that the others have
// trimmed.
//
// How it works The site replaces its keys and its state of the slots by those of the other site. It
//              then repeats, as new writes, those of its changes that the other site had not seen.
//              These writes go through the usual merge, so the sites agree whatever is repeated.
//              Traces show what each side has changed. If one side lacks a key or cell that the
//              other has not changed, it counts as removed. Sums are added, and of two values the
//              later one wins. A slot that is too large to be sent in one step is streamed
//              (streamed_copy.h).
// Threads      The caller is alone on the node.
// Failure      If both sides changed a list or stream, elements that one side removed may return.
//              If both edited a string (APPEND, SETBIT, PFADD) or a filter, only the later version
//              survives.
#pragma once

#include "protocols/active/site.h"

namespace banyan::active {

bool is_large(const store::Entry& entry);
bool is_large(Slot slot, Data& data);

// The contents of some slots of another site.
struct Copy {
  struct Key {
    Bytes commands{};             // the commands that create the key
    persist::OwnedEntry large{};  // set if the value has already been built
  };
  Bytes state;  // a packed SlotState
  std::map<KeyName, Key> keys;
  std::vector<Bytes> functions;  // the libraries
};

// Describes the keys that the copying site has in the first few slots, up to the first large slot.
// The site sends a digest of each key, and the copy omits the values that are equal. The Offer
// keeps those values, because the keys may change before the copy arrives.
struct Offer {
  static Offer of(const Slots& slots, std::size_t bytes, Data& data);

  std::string digests;
  // Each key with the commands that create it.
  std::vector<std::pair<KeyName, std::string>> keys;
};

// Packs a copy of the first few of `slots`, with about `bytes` bytes of keys. Only the first slot
// may be large. `digests` comes from an Offer.
std::string make_copy(const Site& site, const Slots& slots, Bytes digests, std::size_t bytes,
                      Data& data);

// The result holds views of both arguments. Its state is empty if `bytes` cannot be read.
Copy read_copy(Bytes bytes, const Offer& offer);

// Applies a copy, and returns the slots that it contained. The result is empty if the copy cannot
// be read or has slots outside `wanted`. `sites` holds the names of all sites.
Slots take_copy(Site& site, Copy& copy, const Slots& wanted, std::span<const std::string> sites,
                Data& data);

}  // namespace banyan::active
