#include "node/active/site_link.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/take_until.h"
#include "node/active/key_uses.h"
#include "node/storage/eviction.h"

namespace banyan::node {

using active::Slots;

constexpr Duration kLinkRetryPause = 200ms, kPlanPeriod = 1s, kLinkRefusalPause = 2s;
constexpr Duration kMergeSlice = 150us, kMergeSliceMax = 10ms;
constexpr Duration kPreparationSlice = 1ms;
// This many outstanding requests are enough for a round trip of half a second.
constexpr std::size_t kPullsOpen = 256, kPullsAtOnce = 32;

// Returns the newest version of the protocol that a site names when it refuses ours (see
// ActiveSite::admit()), or nullopt for any other failure.
static std::optional<std::uint64_t> newest_protocol_in(Bytes failure) {
  constexpr Bytes kMark = " supports versions ";
  const std::size_t at = failure.find(kMark);
  if (at == Bytes::npos) return std::nullopt;
  Bytes range = failure.substr(at + kMark.size());  // "1 to 5 of the protocol"
  for (int word = 0; word < 2; ++word) (void)take_until(range, ' ');
  return parse_unsigned(take_until(range, ' '));
}

SiteLink::SiteLink(SiteContext& context, SiteFeeds& feeds, std::string site, Address address,
                   Slots slots)
    : context_(context),
      feeds_(feeds),
      site_(std::move(site)),
      address_(std::move(address)),
      slots_(std::move(slots)) {
  connect();
}

SiteLink::State SiteLink::state() const {
  if (is_refused_ || has_namesake_ || is_blocked()) return State::refused;
  if (is_exchanging_) return State::exchanging;
  if (!plan_ || plan_->shared != slots_) return State::down;
  return is_complete_ ? State::online : State::catching_up;
}

std::string SiteLink::failure() const {
  if (has_namesake_)
    return fmt::format(
        "it receives the writes of {} from another primary, and not from this one. Each site needs "
        "a name of its own",
        context_.data.site().name());
  return is_blocked() ? context_.data.set_aside_error() : failure_;
}

bool SiteLink::is_sending() const {
  return context_.copier == this || (plan_ && !plan_->shared.empty() && !has_nothing_more());
}

// The moves of homes come with the first complete report. If the other site has to copy this one,
// its writes are not waited for.
bool SiteLink::has_nothing_more() const {
  if (!plan_ || plan_->shared != slots_) return false;
  return is_complete_ && plan_->copy.empty() && context_.data.site().has().has(their_rested_);
}

std::string SiteLink::standing(const Slots& slots) {
  active::Standing standing = context_.standing(slots, site_);
  standing.too_old = too_old_;
  return active::pack_all(standing);
}

void SiteLink::connect() {
  connect_later(Duration::max() / 2);
  connection_.emplace(context_.node, address_);
  connection_->ask({"FOLLOW", context_.data.site().name(), standing(slots_), site_,
                    fmt::format("{}", fmt::join(context_.names, ",")),
                    std::to_string(context_.node.keyspace().database_count())},
                   [this](const resp::Value& reply) { take_plan(reply); });
}

void SiteLink::connect_later(Duration pause) {
  connection_.reset();
  plan_.reset();
  left_out_ = {};
  first_answer_.reset();
  answers_.clear();
  answer_bytes_.set(0);
  is_complete_ = is_busy_ = has_namesake_ = false;
  connects_at_ = context_.now() + pause;
}

void SiteLink::take_plan(const resp::Value& reply) {
  active::Unpacker in(reply.text);
  const auto next = [&] { return slots_.only(active::Progress::unpack(in)); };
  active::Plan plan{.shared = next(), .follow = next().without(left_out_), .copy = next()};
  (void)next();  // these slots have no meaning
  // Version 1 of the protocol accepts any site, and names no version in its reply.
  protocol_ = static_cast<unsigned>(in.number(active::kNewestProtocol));
  if (protocol_ < active::kOldestProtocol)
    return connection_->refuse(context_.too_old_text(site_, protocol_));
  plan_ = std::move(plan);
  node_ = in.number();
  their_rested_ = active::Progress::unpack(in).only(slots_);
  plan_->untraced = next();
  if (!plan_->untraced.empty() && to_copy_.empty())
    context_.node.logger().warning(
        "This site and {} each have data that the other never had, so this site copies that one by "
        "the last resort. Values that lose are saved to a file. Keys that were deleted while a "
        "site was forgotten can return.",
        site_);
  active::Site& site = context_.data.site();
  if (!site.has().has(their_rested_) && context_.may_write())
    context_.data.alone([&] { site.write_lost(their_rested_, context_.data); });
  too_old_ = too_old_.only(plan_->copy);
  if (to_copy_.empty()) needs_copy_since_ = context_.now();
  if (context_.copier != this) to_copy_ = plan_->copy;
  is_exchanging_ = plan_->follow != plan_->shared;
  is_refused_ = false;
  failure_.clear();
  if (plan_->follow != slots_) connects_at_ = context_.now() + kPlanPeriod;
  pull();
}

void SiteLink::stop_following(const Slots& slots) {
  left_out_.add(slots.slots());
  if (!plan_ || plan_->follow.only(slots).empty()) return;
  plan_->follow = plan_->follow.without(slots);
  is_exchanging_ = true;
  connects_at_ = std::min(connects_at_, context_.now() + kPlanPeriod);
}

void SiteLink::on_too_old(const Slots& slots) {
  if (slots_.only(slots).empty()) return;
  too_old_.add(slots_.only(slots));
  connects_at_ = context_.now();
}

void SiteLink::tick() {
  // The copy of another site may have removed the need for this one.
  too_old_ = too_old_.without(context_.copied);
  if (context_.copier != this) to_copy_ = to_copy_.without(context_.copied);
  if (copy_connection_ && copy_connection_->has_failed()) end_copy();
  if (connection_ && connection_->has_failed() && answers_.empty()) {
    failure_ = connection_->failure();
    // A site that is too old refuses this one itself, but gives no advice.
    if (const auto newest = newest_protocol_in(failure_);
        newest && *newest < active::kOldestProtocol)
      failure_ = context_.too_old_text(site_, *newest);
    is_refused_ = connection_->is_refused();
    is_exchanging_ = is_exchanging_ && context_.copier == this;
    connect_later(is_refused_ ? kLinkRefusalPause : kLinkRetryPause);
  }
  if (context_.now() >= connects_at_) connect();
  if (receiver_ && copy_connection_->awaited() == 0) ask_for_part();
  ask_for_copy();
}

// ---- Sections.

void SiteLink::pull() {
  while (connection_->awaited() + answers_.size() + kPullsAtOnce <= kPullsOpen &&
         !connection_->has_failed())
    connection_->ask(
        {"PULL"},
        [this](resp::Value reply) {
          answers_.push_back(active::uncompressed(std::move(reply.text)));
          answer_bytes_.add(static_cast<std::int64_t>(answers_.back().capacity()));
          feeds_.find_namesake(site_, node_, slots_);
        },
        kPullsAtOnce);
}

bool SiteLink::on_turn() {
  if ((answers_.empty() && !has_copy()) || !context_.may_write() || context_.now() < resumes_at_)
    return false;
  Loop& loop = context_.node.main_worker().loop();
  active::Site& site = context_.data.site();
  if (context_.data.disk().is_behind(site.heap_bytes())) return false;
  // If there is more work than fits into one slice, merging gets as much time as the clients have
  // had since the last step.
  const Instant start = loop.precise_now();
  const Instant end =
      start + std::clamp(start - paused_at_.value_or(start), kMergeSlice, kMergeSliceMax);
  // The preparation of a copy must outrun the clients that write to its keys, so it gets more time.
  if (has_copy() && !read_journal_for_copy(
                        start + std::clamp(4 * (end - start), kPreparationSlice, kMergeSliceMax))) {
    paused_at_ = loop.precise_now();
    return true;
  }
  bool is_indexed = is_complete_ || has_copy(), goes_on = true;
  while (!is_indexed && loop.precise_now() < end) is_indexed = !context_.data.index_some();
  const auto merge = [&] {
    if (!is_complete_ || has_copy()) context_.node.eviction().use_common_order();
    if (has_copy()) return take_copy();
    active::Block out(context_.data);
    // If the step will end by rewriting a long list or stream, it merges enough writes to justify
    // that cost. Otherwise the merge would take quadratic time.
    const std::size_t before = site.journal().section_bytes();
    while (goes_on && !answers_.empty()) {
      goes_on = take_some(out);
      const std::size_t taken = site.journal().section_bytes() - before;
      if (loop.precise_now() > (site.waiting_bytes() > 0 ? start + kMergeSliceMax : end) &&
          (is_busy_ || taken >= site.waiting_bytes() / 4))
        break;
    }
    const bool has_waited = site.waiting_bytes() > 0;
    site.finish(out);
    site.write_home_moves(std::exchange(received_moves_, {}), context_.data);
    // After such a long step, clients get an equal amount of time, during which more writes arrive
    // for the next step.
    if (const Instant now = loop.precise_now(); has_waited && now - start > 2 * kMergeSliceMax)
      resumes_at_ = now + (now - start);
  };
  if (is_indexed) context_.data.alone(merge);
  paused_at_ = answers_.empty() ? std::nullopt : std::optional(loop.precise_now());
  ++context_.version;
  if (!goes_on) connect_later(kLinkRetryPause);
  if (plan_) pull();
  ask_for_copy();
  return !answers_.empty();
}

// Processes one section or one report. Returns false if the link must reconnect.
bool SiteLink::take_some(active::Block& out) {
  if (!first_answer_) first_answer_.emplace(answers_.front());
  active::Unpacker& in = *first_answer_;
  if (is_busy_ || in.number(1) != 0) {
    if (!is_busy_)
      last_section_ = active::Section::unpack(in, last_section_ ? &*last_section_ : nullptr);
    if (!in.is_good()) return false;
    feeds_.on_section(site_, node_, *last_section_);
    const auto result = context_.data.site().take(*last_section_, plan_->follow, out);
    if (result == active::Site::TakeResult::too_old)
      too_old_.add(plan_->follow.only(*last_section_->had));
    is_busy_ = result == active::Site::TakeResult::busy;
    return is_busy_ || result == active::Site::TakeResult::taken;
  }
  active::Report report = active::Report::unpack(in);
  const auto sent_at = static_cast<UnixMs>(in.number(INT64_MAX));
  const active::BySite clocks = active::unpack_map(in, active::Progress::unpack);
  has_namesake_ = in.number(1) != 0;
  for (const auto& [name, version] : active::unpack_protocols(in))
    if (std::ranges::count(context_.names, name) > 0) context_.protocols[name] = version;
  const active::HomeMoves moves = active::HomeMoves::unpack(in);
  if (!in.is_at_end()) KeyUses::take(context_, in.text());
  if (!in.is_good()) return false;
  if (!moves.by_pattern.empty() && context_.data.site().has().has(report.has) &&
      plan_->follow == slots_)
    received_moves_.add(moves);
  if (report.is_complete && answers_.size() == 1) skew_ms_ = sent_at - context_.data.now();
  first_answer_.reset();
  answer_bytes_.add(-static_cast<std::int64_t>(answers_.front().capacity()));
  answers_.pop_front();
  report.has = report.has.only(plan_->follow);
  for (auto& [name, kept] : report.kept) kept = kept.only(report.has);
  is_complete_ = is_complete_ || report.is_complete;
  return context_.data.peers().on_report(site_, report, clocks);
}

// ---- Copies.

// Sites that copy each other in all directions at once can keep spoiling each other's replays. A
// site therefore settles with the sites of earlier names first, unless they keep it waiting.
bool SiteLink::is_turn_to_copy() const {
  if (context_.copier != nullptr) return context_.copier == this;
  Duration patience = 0s;
  for (const std::string& name : context_.names)
    if (name < site_ && name != context_.data.site().name())
      patience =
          std::max<Duration>(patience, context_.exchanging.contains(name) ? 30s : 2 * kPlanPeriod);
  return context_.now() >= needs_copy_since_ + patience;
}

void SiteLink::ask_for_copy() {
  const bool is_under_way =
      copy_ || receiver_ || (copy_connection_ && copy_connection_->awaited() > 0);
  if (to_copy_.empty() || is_blocked() || is_under_way || !is_turn_to_copy()) return;
  if (std::exchange(context_.copier, this) == nullptr) {
    // The copy replaces writes of this site that other sites may still have under their positions.
    // A new writer ensures that those positions are not used again.
    context_.data.begin_writer();
    replayer_ = random_seed(context_.node.env()) | 1;
    journal_bytes_ = context_.data.site().journal().section_bytes();
    copy_connection_.emplace(context_.node, address_);
  }
  context_.copying = to_copy_;
  if (!context_.prepare_copy()) return;
  Slots piece;
  context_.data.alone([&] {
    piece = active::next_piece(context_.data.site(), to_copy_, journal_bytes_, context_.data);
  });
  copy_connection_->ask({"COPY", context_.data.site().name(), standing(piece), ""},
                        [this](resp::Value reply) { on_copy(std::move(reply)); });
}

// This site keeps requesting parts until it has applied the slot. That makes the other site keep
// the writes that this one will need next.
void SiteLink::on_copy(resp::Value reply) {
  if (reply.kind == resp::Value::Kind::array) {
    // The first item has the keys. Each other one is a library of functions, or the number of a
    // database followed by its catalog of indexes.
    std::vector<resp::Value>& items = copy_.emplace(SmallCopy{std::move(reply)}).reply.items;
    if (items.empty()) return;
    copy_bytes_.set(items[0].text.capacity());
    copy_bytes_.measure(context_.node.env().thread_memory(), [&] {
      items[0].text = active::uncompressed(std::move(items[0].text));
      copy_->copy = active::read_copy(items[0].text);
    });
    for (const resp::Value& item : std::span(items).subspan(1)) {
      Bytes rest = item.text;
      if (const auto database = parse_unsigned(take_until(rest, ' ')))
        copy_->copy.catalogs.emplace_back(static_cast<unsigned>(*database), rest);
      else
        copy_->copy.functions.emplace_back(item.text);
    }
    return;
  }
  if (!receiver_) receiver_.emplace(context_.node);
  receiver_->add(active::uncompressed(std::move(reply.text)));
  (void)context_.prepare_copy();
  if (!receiver_->has_last()) ask_for_part();
}

void SiteLink::ask_for_part() {
  copy_connection_->ask({"PART"}, [this](resp::Value reply) {
    if (receiver_) on_copy(std::move(reply));
  });
}

// Small slots come in one reply, and a large slot is in receiver_. The copy is empty if it cannot
// be read.
active::Copy& SiteLink::arrived_copy() {
  if (copy_) return copy_->copy;
  if (*receiver_->result()) return receiver_->copy();
  context_.node.logger().warning("The copy of a slot from {} cannot be read: {}", site_,
                                 receiver_->result()->error().describe());
  return copy_.emplace(SmallCopy{}).copy;
}

// Returns true if the copy can be taken in a short step.
bool SiteLink::read_journal_for_copy(Instant end) {
  constexpr std::size_t kWritesAtOnce = 256;
  SiteData& data = context_.data;
  bool is_ready = false;
  (void)context_.prepare_copy();
  context_.node.main_worker().alone([&] {
    data.read();
    copy_bytes_.measure(context_.node.env().thread_memory(), [&] {
      do is_ready = active::prepare_copy(data.site(), arrived_copy(), kWritesAtOnce, data);
      while (!is_ready && context_.node.main_worker().loop().precise_now() < end);
    });
  });
  return is_ready;
}

// Replaces slots by the copy that has arrived.
void SiteLink::take_copy() {
  active::Site& site = context_.data.site();
  const std::size_t before = site.journal().section_bytes();
  const Slots taken = active::take_copy(site, arrived_copy(), to_copy_, replayer_, context_.data);
  context_.copied_bytes += site.journal().section_bytes() - before;
  // The writes that were read for a long replay take time to free.
  auto held = context_.new_charge();
  copy_bytes_.pass_to(*held, INT64_MAX);
  context_.node.main_worker().loop().offload(
      [read = std::shared_ptr<void>(std::move(arrived_copy().preparation)), held]() mutable {
        read.reset();
        held->set(0);
      },
      [] {});
  copy_.reset();
  context_.data.peers().on_copy(site_, taken);
  copy_bytes_.set(0);
  receiver_.reset();
  context_.kept = context_.kept.without(taken);
  context_.copied.add(taken);
  context_.copied_at = context_.node.log().next();
  context_.copying = to_copy_ = to_copy_.without(taken);
  too_old_ = too_old_.without(taken);
  if (!taken.empty() && !to_copy_.empty()) return;
  end_copy();
  if (!taken.empty()) connects_at_ = context_.now();
}

void SiteLink::end_copy() {
  to_copy_ = {};
  copy_.reset();
  receiver_.reset();
  copy_bytes_.set(0);
  copy_connection_.reset();
  if (context_.copier != this) return;
  context_.copier = nullptr;
  context_.copying = {};
  context_.copied_bytes = 0;
}

}  // namespace banyan::node
