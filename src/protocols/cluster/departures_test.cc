#include "protocols/cluster/departures.h"

#include "protocols/cluster/parts_for_test.h"

namespace banyan::cluster {
namespace {

// The keys of b's slots have come from a.
struct DeparturesTest : PartsForTest {
  DeparturesTest() : PartsForTest('a') { departures.add(moved, state); }
  void report(const SlotSet& unsaved, bool is_inbound = false) {
    const Message sent{header('b', 2, moved), Gossip{.unsaved = unsaved}};
    on_unsaved_slots(node('b'),
                     {.link = {node('b').link, is_inbound},
                      .message = std::make_shared<Message>(decode(encode(sent)).value())});
  }
  const SlotSet moved = set(slots_of('b'));
  Departures departures;
};

TEST_F(DeparturesTest, each_slot_waits_until_its_owner_has_saved_it) {
  for (const SlotSet& unsaved : {moved, set({150, 160}), SlotSet()}) {
    report(unsaved);
    EXPECT_TRUE(departures.settle(state).empty());
    EXPECT_EQ(departures.slots(), unsaved);
  }
}

TEST_F(DeparturesTest, an_owner_that_may_have_restarted_is_not_believed) {
  report({}, true);
  EXPECT_TRUE(departures.settle(state).empty());
  node('b').link = ++state.last_link;
  report({});
  EXPECT_EQ(departures.settle(state), moved);
  EXPECT_TRUE(departures.slots().empty());
}

TEST_F(DeparturesTest, a_slot_waits_while_it_moves_key_by_key) {
  state.open_slots = {{7, false, id('b')}};
  departures.add(set({7, 7}), state);
  EXPECT_TRUE(departures.settle(state).empty());
  EXPECT_TRUE(departures.slots().has(7));
}

}  // namespace
}  // namespace banyan::cluster
