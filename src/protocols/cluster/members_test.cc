#include "protocols/cluster/members.h"

#include "protocols/cluster/cluster.h"
#include "protocols/cluster/election.h"
#include "protocols/cluster/failures.h"
#include "protocols/cluster/handover.h"
#include "protocols/cluster/links.h"
#include "protocols/cluster/parts_for_test.h"

namespace banyan::cluster {
namespace {

struct Members : PartsForTest {
  Members() : PartsForTest('a') {}
};

TEST_F(Members, that_answer_under_another_id_are_not_the_ones_we_called) {
  Step now_step = step();
  const Address address = node('b').address;
  EXPECT_EQ(on_introduced(node('b'), header('z', 1, {}), "b", now_step), nullptr);
  EXPECT_TRUE(node('b').has(kNoAddress));
  EXPECT_EQ(state.find(id('z')), nullptr) << "the node of another cluster got in";
  // A node that can reach it tells its address.
  on_gossip(node('c'), {.entries = {{.id = id('b'), .address = address, .flags = kPrimary}}},
            now_step);
  EXPECT_FALSE(node('b').has(kNoAddress));
}

TEST_F(Members, get_their_own_name_when_they_answer) {
  Step now_step = step();
  ASSERT_TRUE(greet({.host = "z", .port = 1, .bus_port = 2}, false, now_step));
  ASSERT_TRUE(greet({.host = "z", .port = 1, .bus_port = 2}, false, now_step));
  ASSERT_EQ(state.nodes.size(), 6U) << "one handshake for each address";
  const auto called =
      std::ranges::find_if(state.nodes, [](const auto& n) { return n.second.has(kHandshake); });
  Header answer = header('z', 0, {});
  answer.flags = kPrimary | kMyself;
  answer.marks.watches = true;
  const Node* node = on_introduced(called->second, answer, "z", now_step);
  ASSERT_EQ(node, state.find(id('z')));
  EXPECT_EQ(node->flags, kPrimary);
  EXPECT_TRUE(node->marks.watches) << "no deputy is appointed until the voters are known to watch";
}

TEST_F(Members, that_were_forgotten_stay_away_for_a_time) {
  state.settings.ban = 90s;
  Step now_step = step();
  ASSERT_TRUE(forget(id('y'), now_step));
  const Gossip about_y = {.entries = {{.id = id('y'), .address = {.host = "y"}}}};
  on_gossip(node('c'), about_y, now_step);
  EXPECT_EQ(state.find(id('y')), nullptr);
  now += 91s;
  Step later = step();
  end_overdue(later);
  on_gossip(node('c'), about_y, later);
  EXPECT_NE(state.find(id('y')), nullptr);
  EXPECT_FALSE(forget(id('a'), later));
  on_gossip(node('c'), {.forgotten = {{.id = id('y'), .seconds = ~std::uint64_t{0}}}}, later);
  EXPECT_EQ(state.find(id('y')), nullptr);
  EXPECT_GT(state.banned.at(id('y')), later.now) << "for however long the other says";
}

TEST_F(Members, that_are_met_again_stay_until_they_are_forgotten_again) {
  Step at = step();
  ASSERT_TRUE(forget(id('y'), at));
  at.now += 2s;
  ASSERT_TRUE(greet({.host = "y", .port = 1, .bus_port = 2}, true, at));
  const auto called =
      std::ranges::find_if(state.nodes, [](const auto& n) { return n.second.has(kHandshake); });
  ASSERT_NE(on_introduced(called->second, header('y', 0, {}), "y", at), nullptr);
  at.now += 3s;
  on_gossip(node('c'), {.forgotten = {{.id = id('y'), .seconds = 55}}}, at);
  EXPECT_NE(state.find(id('y')), nullptr);
  EXPECT_TRUE(state.banned.empty());
  on_gossip(node('c'), {.forgotten = {{.id = id('y'), .seconds = 59}}}, at);
  EXPECT_EQ(state.find(id('y')), nullptr);
}

TEST_F(Members, that_do_not_call_get_meet_only_from_a_node_that_is_joining) {
  Step at = step();
  const auto gets_meet = [&](char name, bool has_answered, std::uint64_t its_link) {
    on_gossip(node('c'), {.entries = {{.id = id(name), .address = {.host = "new"}}}}, at);
    Node& learned = node(name);
    learned.is_connected = true;
    learned.its_link = its_link;
    if (!has_answered) learned.waiting_since = at.now;
    at.now += 1s;
    introduce_self(at);
    return !learned.pings.empty();
  };
  state.joining_until = at.now;  // it has just ended
  EXPECT_FALSE(gets_meet('p', true, 0)) << "a node that was forgotten would come back this way";
  state.joining_until = at.now + 15s;
  EXPECT_TRUE(gets_meet('q', true, 0));
  EXPECT_FALSE(gets_meet('r', true, 7));
  EXPECT_FALSE(gets_meet('s', false, 0)) << "a stranger may have the address";
}

TEST_F(Members, that_have_sent_meet_get_longer_to_answer) {
  Step at = step();
  ASSERT_TRUE(greet({.host = "z", .port = 1, .bus_port = 2}, false, at));
  ASSERT_TRUE(greet({.host = "z", .port = 3, .bus_port = 4}, true, at));
  at.now += state.settings.node_timeout + 2s;
  end_overdue(at);
  EXPECT_EQ(state.nodes.size(), 6U);
  at.now += 15s;
  end_overdue(at);
  EXPECT_EQ(state.nodes.size(), 5U);
}

TEST_F(Members, get_time_for_a_tls_handshake_however_short_the_timeout) {
  state.settings.node_timeout = 2s;
  state.self().address.tls_port = 1;
  Step at = step();
  drop_link(node('b'), at);
  const auto link_after = [&](Duration length) {
    at.now += length;
    keep_links(at);
    return node('b').link;
  };
  const std::uint64_t first = link_after(1s);
  ASSERT_NE(first, 0U);
  EXPECT_EQ(link_after(4s), first);
  EXPECT_NE(link_after(2s), first);
}

TEST_F(Members, in_handshake_are_few) {
  Step now_step = step();
  for (int port = 1; port <= 300; ++port)
    (void)greet({.host = "z", .port = port, .bus_port = 2}, true, now_step);
  EXPECT_EQ(state.nodes.size(), 5U + kHandshakesMax);
}

TEST_F(Members, hear_of_the_silent_and_of_news_and_of_few_others) {
  const auto told_of = [&] {
    Step now_step = step();
    keep_links(now_step);
    const Message message = gossip(MessageType::ping, nullptr, now_step);
    std::set<char> names;
    for (const GossipEntry& entry : std::get<Gossip>(message.body).entries)
      names.insert(entry.id.text()[0]);
    return names;
  };
  for (const char c : std::string("defghijklmnopqrstuvwz0123456789")) add(c);
  EXPECT_EQ(told_of().size(), 3U);
  node('z').set(kSilent, true);
  EXPECT_EQ(told_of().size(), 4U);
  EXPECT_TRUE(told_of().contains('z'));
  std::set<char> all;
  for (std::size_t i = 0; i < state.nodes.size(); ++i) all.merge(told_of());
  EXPECT_EQ(all.size(), state.nodes.size() - 1) << "in turn";
  while (told_of().contains('y')) continue;
  node('y').note_change(awake());
  EXPECT_TRUE(told_of().contains('y'));
}

TEST_F(Members, of_redis_70_are_told_what_they_understand) {
  state.settings.labels.hostname = "a.example";
  state.settings.labels.zone = "eu-1";
  Step now_step = step();
  const auto said_to = [&](const Node* to) {
    return std::get<Gossip>(gossip(MessageType::pong, to, now_step).body);
  };
  for (const Node* to : {static_cast<const Node*>(nullptr), &std::as_const(node('b'))}) {
    EXPECT_EQ(said_to(to).labels.hostname, "a.example");
    EXPECT_EQ(said_to(to).labels.zone, "");
  }
  node('b').set(kExtensions, true);
  EXPECT_EQ(said_to(&node('b')).labels.zone, "eu-1");
  // A message with fewer labels does not remove the known ones.
  on_gossip(node('b'), {.labels = {.zone = "eu-2"}, .shard = id('s')}, now_step);
  on_gossip(node('b'), {}, now_step);
  EXPECT_EQ(node('b').labels.zone, "eu-2");
}

struct Handovers : PartsForTest {
  Handovers() : PartsForTest('a') {}
};

TEST_F(Handovers, tell_the_offset_when_writes_have_stopped) {
  Step now_step = step();
  on_handover_request(node('x'), now_step);
  ASSERT_TRUE(find<PauseWrites>());
  EXPECT_EQ(now_step.message(MessageType::ping).header.message_flags & kPaused, 0);
  on_paused(123, now_step);
  const auto pings = sent(MessageType::ping);
  ASSERT_EQ(pings.size(), 1U);
  EXPECT_EQ(pings[0].header.offset, 123U);
  EXPECT_NE(pings[0].header.message_flags & kPaused, 0);
  now += 11s;
  Step later = step();
  run_handover(later);
  EXPECT_TRUE(find<ResumeWrites>());
}

TEST_F(Handovers, that_take_too_long_make_us_ask_whether_we_lead_still) {
  Step now_step = step();
  state.is_acclaimed = true;
  on_handover_request(node('x'), now_step);
  on_paused(123, now_step);
  now += 6s;
  Step late = step();  // writes may go on soon
  EXPECT_EQ(late.message(MessageType::ping).header.message_flags & kPaused, 0);
  now += 5s;
  Step later = step();
  out.clear();
  run_handover(later);
  EXPECT_FALSE(state.is_acclaimed);
  EXPECT_EQ(sent(MessageType::ping).size(), 2U);  // b and c
  node('b').answered_at = now - 1ms;
  judge_acclaim(later);
  EXPECT_FALSE(state.is_acclaimed);
  node('b').answered_at = now;
  judge_acclaim(later);
  EXPECT_TRUE(state.is_acclaimed);
}

struct HandoversToUs : PartsForTest {
  HandoversToUs() : PartsForTest('x') {}

  void win() {
    Step now_step = step();
    ASSERT_TRUE(start_handover(HandoverKind::agreed, now_step));
    Header answer = header('a', 3, set(slots_of('a')));
    answer.offset = 100;
    on_paused_primary(answer, now_step);
    node('a').answered_at = now;
    on_quiet(node('a'), now_step);
    take_over(Epoch{4}, now_step);
  }
};

TEST_F(HandoversToUs, are_undone_when_the_primary_resumes_before_others_know) {
  win();
  Step soon = step();
  EXPECT_FALSE(has_won_in_vain(soon));
  now += 1s;
  Step late = step();
  ASSERT_TRUE(has_won_in_vain(late));
  step_back(late);
  EXPECT_EQ(state.self().primary, id('a'));
  EXPECT_EQ(node('a').slots, set(slots_of('a')));
}

TEST_F(HandoversToUs, are_acclaimed_late_if_the_old_primary_may_still_count_as_the_owner) {
  win();
  state.led_since = now;
  now += 1s;
  node('b').answered_at = node('c').answered_at = now;
  Step late = step();
  judge_acclaim(late);
  EXPECT_FALSE(state.is_acclaimed);
  node('a').answered_at = now;  // it still pauses writes
  on_quiet(node('a'), late);
  judge_acclaim(late);
  EXPECT_TRUE(state.is_acclaimed);
}

TEST_F(HandoversToUs, are_asked_for_until_the_primary_tells_its_offset) {
  Step now_step = step();
  ASSERT_TRUE(start_handover(HandoverKind::agreed, now_step));
  ask_for_handover(now_step);
  EXPECT_EQ(sent(MessageType::handover).size(), 2U);
  Header answer = header('a', 3, set(slots_of('a')));
  answer.offset = 101;  // we have 100 bytes
  on_paused_primary(answer, now_step);
  ask_for_handover(now_step);
  EXPECT_EQ(sent(MessageType::handover).size(), 2U);
}

TEST_F(HandoversToUs, are_over_for_a_node_that_was_frozen_meanwhile) {
  Step now_step = step();
  ASSERT_TRUE(start_handover(HandoverKind::forced, now_step));
  state.data = {.offset = 100, .primary = id('a'), .is_whole = true};
  run_election(now_step);
  EXPECT_EQ(state.election.state, Election::State::storing);
  now_step.real += 6s;  // awake time has stood still: the primary has given up, and writes on
  run_election(now_step);
  EXPECT_EQ(state.election.state, Election::State::none);
}

TEST_F(HandoversToUs, say_what_they_waited_for_when_their_time_is_over) {
  const auto last_words = [&] {
    now += 11s;
    Step late = step();
    out.clear();
    run_handover(late);
    return find<LogLine>() ? find<LogLine>()->text : "";
  };
  Step unanswered = step();
  ASSERT_TRUE(start_handover(HandoverKind::agreed, unanswered));
  EXPECT_TRUE(last_words().ends_with("has not reported that its writes are paused."));

  Step lagging = step();
  ASSERT_TRUE(start_handover(HandoverKind::agreed, lagging));
  Header answer = header('a', 3, set(slots_of('a')));
  answer.offset = 101;  // we have 100 bytes
  on_paused_primary(answer, lagging);
  EXPECT_TRUE(last_words().contains("has not caught up"));

  Step forced = step();
  ASSERT_TRUE(start_handover(HandoverKind::forced, forced));
  state.data = {.offset = 100, .primary = id('a'), .is_whole = true};
  run_election(forced);
  store();
  run_election(forced);
  now += 2s;
  Step without_votes = step();
  run_election(without_votes);
  EXPECT_TRUE(last_words().ends_with("it needs 2 votes and has received 0 so far."));
}

TEST_F(HandoversToUs, are_refused_to_a_primary_that_ends_where_so_configured) {
  Step now_step = step();
  state.settings.no_failover = true;
  on_handover_request(node('a'), now_step);
  EXPECT_FALSE(state.handover.until);
  state.settings.no_failover = false;
  on_handover_request(node('a'), now_step);
  EXPECT_TRUE(state.handover.until);
}

struct OpenSlots : PartsForTest {
  OpenSlots() : PartsForTest('a') {}
};

TEST_F(OpenSlots, leave_a_slot_with_its_owner_until_the_target_claims_it) {
  Step now_step = step();
  ASSERT_TRUE(set_slot(5, SetSlotAction::migrating, id('b'), true, now_step));
  EXPECT_FALSE(set_slot(5, SetSlotAction::node, id('b'), true, now_step));
  ASSERT_TRUE(set_slot(5, SetSlotAction::node, id('b'), false, now_step));
  EXPECT_TRUE(state.self().slots.has(5));
  SlotSet slots = set(slots_of('b'));
  slots.add(Slot{5});
  claim('b', 4, slots);
  keep_open_slots(now_step);
  EXPECT_FALSE(state.self().slots.has(5));
  EXPECT_TRUE(state.open_slots.empty());
  ASSERT_TRUE(find<DropSlots>());
  EXPECT_EQ(find<DropSlots>()->slots, set({5, 5}));
}

// As redis-cli does when it fixes a slot.
TEST_F(OpenSlots, of_an_unassigned_slot_are_believed) {
  Step now_step = step();
  ASSERT_TRUE(remove_slots(set({150, 150}), now_step));
  ASSERT_TRUE(set_slot(150, SetSlotAction::node, id('c'), false, now_step));
  EXPECT_EQ(state.owner(150), &node('c'));
  ASSERT_TRUE(set_slot(150, SetSlotAction::importing, id('c'), false, now_step));
}

TEST_F(OpenSlots, give_the_target_an_epoch_above_all_others) {
  Step now_step = step();
  ASSERT_TRUE(set_slot(150, SetSlotAction::importing, id('b'), false, now_step));
  ASSERT_TRUE(set_slot(150, SetSlotAction::node, id('a'), false, now_step));
  EXPECT_EQ(state.owner(150), &state.self());
  EXPECT_EQ(state.self().config_epoch, Epoch{4});
}

}  // namespace
}  // namespace banyan::cluster
