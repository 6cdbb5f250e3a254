#include "node/active/slot_senders.h"

namespace banyan::node {

// A walk pauses when more than this is waiting in its target.
constexpr std::size_t kPartBytes = 1024 * 1024;
constexpr Duration kPartWaitMax = 1s, kSenderTimeout = 10s;
constexpr const char* kCopyAnew = "TRYAGAIN This node is not sending a copy to this client";

SlotSenders::~SlotSenders() {
  for (Sender& sender : senders_) abandoned_.take(std::move(sender.walk));
}

void SlotSenders::begin(const DeferredReply& client, const active::Slots& slots) {
  Node& node = context_.node;
  const active::Site& site = context_.data.site();
  for (Sender& earlier : senders_)
    if (earlier.client == client.id) end(earlier);
  auto chosen = std::make_shared<std::vector<bool>>(kClusterSlots);
  for (const active::Slots::Span& span : slots.spans())
    std::fill(chosen->begin() + span.first, chosen->begin() + span.last + 1, true);
  RdbWalk::Options options{
      .encoding = {.compression = persist::Compression::off, .checksum = false},
      .info = {},
      .only = chosen};
  for (const auto& [name, library] : node.shared().functions.all())
    options.functions.push_back(library->text);
  Sender& sender = senders_.emplace_back();
  sender.client = client.id;
  sender.snapshot_time = site.time_at(context_.data.now());
  for (auto* const charge : {&sender.unsent, &sender.stepped, &sender.state_bytes})
    *charge = context_.new_charge();
  sender.unpacked = site.begin_packing(slots);
  sender.walk = std::make_unique<RdbWalk>(node, options, context_.data.now());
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
  sender.unpacked.reset();
  sender.stepped->set(0);
  sender.state_bytes->set(sender.state.capacity());
}

void SlotSenders::end_all() {
  for (Sender& sender : senders_) end(sender);
  senders_.clear();
}

bool SlotSenders::on_turn() {
  bool more = !abandoned_.empty() && abandoned_.step();
  const Instant now = context_.now();
  senders_.remove_if([&](Sender& sender) {
    if (sender.asking || now <= sender.asked_at + kSenderTimeout) return false;
    end(sender);
    return true;
  });
  for (Sender& sender : senders_) {
    more = more || sender.unpacked != nullptr;
    if (sender.unpacked != nullptr)
      context_.data.run_and_measure([&] {
        pack_state(sender, context_.node.main_worker().loop().precise_now() + kWalkSlice);
      });
    else if (sender.walk != nullptr)
      more = step(sender) || more;
    if (std::exchange(sender.has_failed, false)) end(sender);
    if (sender.asking &&
        (sender.bytes >= kPartBytes || sender.has_ended || now >= sender.asked_at + kPartWaitMax)) {
      context_.data.run_and_measure([&] { send(sender); });
      more = true;
    }
  }
  return more;
}

void SlotSenders::pack_state(Sender& sender, Instant end) {
  bool has_more = true;
  do has_more = sender.unpacked->append_piece(sender.state);
  while (has_more && context_.node.main_worker().loop().precise_now() < end);
  sender.state_bytes->set(sender.state.capacity());
  if (has_more) return;
  sender.unpacked.reset();
  std::string length = active::pack_all(sender.state.size());
  sender.bytes += length.size() + sender.state.size();
  sender.chunks.push_front(std::make_shared<std::string>(std::move(sender.state)));
  sender.chunks.push_front(std::make_shared<std::string>(std::move(length)));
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
  const std::size_t size = sender.unpacked != nullptr ? 0 : std::min(sender.bytes, kPartBytes);
  std::string part(1, '\0');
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
  if (sender.unpacked == nullptr && sender.bytes == 0) sender.state_bytes->set(0);
  part[0] = sender.has_ended && sender.bytes == 0 ? 1 : 0;
  context_.answer(*std::exchange(sender.asking, std::nullopt), std::move(part), sender.unsent);
}

}  // namespace banyan::node
