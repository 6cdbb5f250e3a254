#include "node/active/slot_senders.h"

namespace banyan::node {

namespace {

// A walk pauses when more than this is waiting in its target.
constexpr std::size_t kPartBytes = 1024 * 1024;
constexpr Duration kPartWaitMax = 1s, kSenderTimeout = 10s;
constexpr const char* kCopyAnew = "TRYAGAIN This node is not sending a copy to this client";

}  // namespace

SlotSenders::~SlotSenders() {
  for (Sender& sender : senders_) abandoned_.take(std::move(sender.walk));
}

void SlotSenders::Sender::on_chunk(const Chunk& chunk) {
  chunks.push_back(chunk);
  bytes += chunk->size();
}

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
  sender.snapshot_time = site.time_at(context_.data.now());
  sender.unsent = std::make_shared<HeldBytes>(context_.data);
  sender.stepped = std::make_unique<HeldBytes>(context_.data);
  sender.state = std::move(state.bytes);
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

// Stops the copy. The sender stays in the list until it times out, because the journal must keep
// the writes after its snapshot until the other site has fetched them.
void SlotSenders::end(Sender& sender) {
  if (sender.asking) answer_error(*std::exchange(sender.asking, std::nullopt), kCopyAnew, true);
  abandoned_.take(std::move(sender.walk));
  sender.client = 0;
  sender.chunks.clear();
  sender.stepped->set(0);
}

void SlotSenders::end_all() {
  for (Sender& sender : senders_) end(sender);
  senders_.clear();
}

std::optional<active::Time> SlotSenders::earliest_snapshot_time() const {
  return senders_.empty() ? std::nullopt : std::optional(senders_.front().snapshot_time);
}

bool SlotSenders::on_turn() {
  bool more = !abandoned_.empty() && abandoned_.step();
  const Instant now = context_.now();
  for (auto each = senders_.begin(); each != senders_.end();) {
    Sender& sender = *each;
    if (!sender.asking && now > sender.asked_at + kSenderTimeout) {
      end(sender);
      each = senders_.erase(each);
      continue;
    }
    if (sender.walk != nullptr) more = step(sender) || more;
    if (sender.asking &&
        (sender.bytes >= kPartBytes || sender.has_ended || now >= sender.asked_at + kPartWaitMax)) {
      send(sender);
      more = true;
    }
    ++each;
  }
  return more;
}

// A walk accounts for a chunk only when the chunk is complete, and a chunk with large elements
// takes megabytes. The memory that a step allocates is therefore excluded from maxmemory until the
// next step has handed it out.
bool SlotSenders::step(Sender& sender) {
  Node& node = context_.node;
  const ThreadMemory thread = node.env().thread_memory();
  const std::int64_t before = thread.bytes();
  bool more = false;
  store::Charge running(node.keyspace().snapshots().memory());
  running.measure(thread, [&] { more = sender.walk->step(node.main_worker(), kWalkSlice); });
  if (more || thread.bytes() != before)
    sender.stepped->set(
        static_cast<std::size_t>(std::max<std::int64_t>(thread.bytes() - before, 0)));
  return more;
}

void SlotSenders::send(Sender& sender) {
  const std::size_t size = std::min(sender.bytes, kPartBytes);
  HeldBytes building(context_.data);
  building.set(2 * (sender.state.size() + size));
  std::string part = '\0' + std::exchange(sender.state, {});
  part.reserve(part.size() + size);
  sender.bytes -= size;
  for (std::size_t left = size; left > 0;) {
    const Bytes piece = Bytes(*sender.chunks.front()).substr(sender.sent_of_first, left);
    part += piece;
    left -= piece.size();
    sender.sent_of_first += piece.size();
    if (sender.sent_of_first < sender.chunks.front()->size()) break;
    sender.chunks.pop_front();
    sender.sent_of_first = 0;
  }
  part[0] = sender.has_ended && sender.bytes == 0 ? 1 : 0;
  context_.answer(*std::exchange(sender.asking, std::nullopt), std::move(part), sender.unsent);
}

}  // namespace banyan::node
