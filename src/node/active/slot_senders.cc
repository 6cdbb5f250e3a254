#include "node/active/slot_senders.h"

namespace banyan::node {

namespace {

constexpr std::size_t kPartBytes = 4 * 1024 * 1024;
constexpr Duration kPartWaitMax = 1s, kSenderPatience = 10s;
constexpr const char* kCopyAnew = "TRYAGAIN This node sends no copy to this client";

}  // namespace

SlotSenders::~SlotSenders() {
  for (Sender& sender : senders_) abandoned_.take(std::move(sender.walk));
}

void SlotSenders::Sender::on_chunk(const Chunk& chunk) {
  chunks.push_back(chunk);
  bytes += chunk->size();
}

std::size_t SlotSenders::Sender::bytes_behind() const { return bytes < kPartBytes ? 0 : bytes; }

void SlotSenders::begin(const DeferredReply& client, active::Slot slot) {
  Node& node = context_.node;
  const active::Site& site = context_.data.site();
  for (Sender& earlier : senders_)
    if (earlier.client == client.id) end(earlier);
  auto chosen = std::make_shared<std::vector<bool>>(active::kSlots);
  (*chosen)[slot] = true;
  RdbWalk::Options options{
      .encoding = {.compression = persist::Compression::off, .checksum = false},
      .info = {},
      .only = chosen};
  for (const auto& [name, library] : node.shared().functions.all())
    options.functions.push_back(library->text);
  active::Packer state;
  state.text(site.pack(active::Slots::of(slot, slot)));
  Sender& sender = senders_.emplace_back();
  sender.client = client.id;
  sender.cut = site.time_at(context_.data.now());
  sender.unsent = std::make_shared<HeldBytes>(context_.data);
  sender.on_chunk(std::make_shared<const std::string>(std::move(state.bytes)));
  sender.walk = std::make_unique<RdbWalk>(node.keyspace(), options, context_.data.now());
  sender.walk->add_target(sender);
  ask(client);
}

void SlotSenders::ask(const DeferredReply& client) {
  const auto sender = std::ranges::find(senders_, client.id, &Sender::client);
  if (sender == senders_.end()) return answer_error(client, kCopyAnew, true);
  sender->asking = client;
  sender->asked_at = context_.now();
}

// It stays in the list for a while, because the other site has still to catch up from its cut.
void SlotSenders::end(Sender& sender) {
  if (sender.asking) answer_error(*std::exchange(sender.asking, std::nullopt), kCopyAnew, true);
  abandoned_.take(std::move(sender.walk));
  sender.client = 0;
  sender.chunks.clear();
}

void SlotSenders::end_all() {
  for (Sender& sender : senders_) end(sender);
  senders_.clear();
}

std::optional<active::Time> SlotSenders::earliest_cut() const {
  return senders_.empty() ? std::nullopt : std::optional(senders_.front().cut);
}

bool SlotSenders::on_turn() {
  bool more = !abandoned_.empty() && abandoned_.step();
  const Instant now = context_.now();
  for (auto each = senders_.begin(); each != senders_.end();) {
    Sender& sender = *each;
    if (!sender.asking && now > sender.asked_at + kSenderPatience) {
      end(sender);
      each = senders_.erase(each);
      continue;
    }
    if (sender.walk != nullptr)
      more = sender.walk->step(context_.node.main_worker(), kWalkSlice) || more;
    if (sender.asking &&
        (sender.bytes >= kPartBytes || sender.has_ended || now >= sender.asked_at + kPartWaitMax)) {
      send(sender);
      more = true;
    }
    ++each;
  }
  return more;
}

void SlotSenders::send(Sender& sender) {
  HeldBytes building(context_.data);
  building.set(2 * sender.bytes);
  std::string part(1, '\0');
  part.reserve(1 + std::min(sender.bytes, 2 * kPartBytes));
  for (; !sender.chunks.empty() && part.size() <= kPartBytes; sender.chunks.pop_front())
    part += *sender.chunks.front();
  sender.bytes -= part.size() - 1;
  part[0] = sender.has_ended && sender.chunks.empty() ? 1 : 0;
  context_.answer(*std::exchange(sender.asking, std::nullopt), std::move(part), sender.unsent);
}

}  // namespace banyan::node
