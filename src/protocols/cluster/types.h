// The types that all parts of Cluster share: node ids, slots, addresses and flags.
//
// Vocabulary   A *slot* is one of the 16384 parts of the key space. An *owner* is the primary that
//              serves it. A node's *id* is 40 letters and digits, and never changes.
// Threads      None; values.
#pragma once

#include <array>
#include <bit>
#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/slot_counts.h"
#include "protocols/quorum/awake_clock.h"
#include "protocols/quorum/epoch.h"

namespace banyan::cluster {

using quorum::AwakeInstant;
using quorum::Epoch;

class NodeId {
 public:
  static constexpr std::size_t kBytes = 40;

  NodeId() = default;  // no node
  static std::optional<NodeId> parse(Bytes text);

  bool is_none() const { return text_[0] == '\0'; }
  Bytes text() const { return is_none() ? Bytes() : Bytes(text_.data(), kBytes); }
  std::string str() const { return std::string(text()); }
  bool operator==(const NodeId& other) const { return (*this <=> other) == 0; }
  // In the order of the texts. Ids are random, so their first eight bytes nearly always decide.
  std::strong_ordering operator<=>(const NodeId& other) const {
    if (const auto order = beginning() <=> other.beginning(); order != 0) return order;
    return std::memcmp(text_.data(), other.text_.data(), kBytes) <=> 0;
  }

 private:
  std::uint64_t beginning() const { return std::byteswap(load<std::uint64_t>(text_.data())); }

  std::array<char, kBytes> text_{};
};

using Slot = std::uint16_t;

// A set of slots. An empty set, which most nodes have, takes no memory; copies share memory until
// one changes.
class SlotSet {
 public:
  static constexpr std::size_t kBytes = kClusterSlots / 8;
  struct Range {
    Slot first = 0, last = 0;
    bool operator==(const Range&) const = default;
  };

  static SlotSet from_bytes(Bytes bitmap);  // kBytes of them, the first slot in the lowest bit
  std::string bytes() const;

  bool has(Slot slot) const { return bits_ && (bits_->words[slot / 64] >> (slot % 64) & 1) != 0; }
  void add(Slot slot);
  void add(Range range);
  void remove(Slot slot);
  void add_all(const SlotSet& other) {
    other.without(*this).for_each([this](Slot slot) { add(slot); });
  }
  SlotSet without(const SlotSet& other) const;
  SlotSet common(const SlotSet& other) const { return without(without(other)); }
  std::size_t count() const { return bits_ ? bits_->count : 0; }
  std::size_t count_common(const SlotSet& other) const;  // slots that both have
  bool empty() const { return bits_ == nullptr; }
  std::vector<Range> ranges() const;
  template <class F>
  void for_each(F&& visit) const {
    const std::shared_ptr<const Bits> bits = bits_;  // `visit` may change this set
    for (std::size_t i = begin_word(); bits && i < bits->end; ++i)
      for (std::uint64_t word = bits->words[i]; word != 0; word &= word - 1)
        visit(static_cast<Slot>(i * 64 + static_cast<std::size_t>(std::countr_zero(word))));
  }
  bool operator==(const SlotSet& other) const {
    return bits_ == other.bits_ || (count() == other.count() && count_common(other) == count());
  }

 private:
  struct Bits {
    std::size_t count = 0;
    // The words outside this range are 0. In a large cluster a node has few slots, and reading all
    // words of all nodes would mostly wait for memory.
    std::size_t begin = kClusterSlots / 64, end = 0;
    std::array<std::uint64_t, kClusterSlots / 64> words{};

    void add(std::size_t word, std::uint64_t mask);
  };
  std::size_t begin_word() const { return bits_ ? bits_->begin : 0; }
  std::size_t end_word() const { return bits_ ? bits_->end : 0; }
  Bits& own();  // to be changed

  std::shared_ptr<Bits> bits_;  // none exactly when the set is empty
};

// A slot that is being moved key by key (CLUSTER SETSLOT): see open_slots.h.
struct OpenSlot {
  Slot slot = 0;
  bool is_importing = false;
  NodeId other;  // the target, or the source of an import
  auto operator<=>(const OpenSlot&) const = default;
};

struct Address {
  std::string host{};
  int port = 0;  // for clients
  int tls_port = 0;
  int bus_port = 0;
  int client_port(bool with_tls) const { return with_tls ? tls_port : port; }
  bool operator==(const Address&) const = default;
};

// Names that a node announces for people and clients. Empty: none.
struct Labels {
  std::string hostname{}, node_name{}, zone{};
  // The addresses for clients that connect by IPv4 or IPv6, if not the node's address.
  std::string client_ipv4{}, client_ipv6{};
  std::uint16_t client_port = 0, client_tls_port = 0;  // likewise; 0: the node's
  bool operator==(const Labels&) const = default;
};

// With the values of the wire format.
enum NodeFlag : std::uint16_t {
  kPrimary = 1,
  kReplica = 2,
  kSilent = 4,  // one node hears nothing of it: "fail?"
  kFailed = 8,  // a majority says so
  kMyself = 16,
  kHandshake = 32,
  kNoAddress = 64,
  kMeet = 128,
  kMigrateTo = 256,   // a primary that had replicas: others may come to it
  kNoFailover = 512,  // a replica that will not take over
  kExtensions = 1024,
};

}  // namespace banyan::cluster
