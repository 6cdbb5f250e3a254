// Vector sets against a model, while they are saved, copied and moved in memory.
#include <gtest/gtest.h>

#include <map>

#include "base/block_mover_for_test.h"
#include "base/rng.h"
#include "data/persist/owned_entry.h"
#include "data/persist/values.h"
#include "data/store/entry_reader.h"
#include "data/values/opaque_body.h"
#include "data/vector_sets/similar.h"

namespace banyan::persist {
namespace {

using values::VectorSetBody;
using vector_sets::Quantisation;
using vector_sets::VectorSet;

struct VectorSetTest : testing::TestWithParam<Quantisation> {
  using Model = std::map<std::string, std::pair<std::string, std::string>>;

  VectorSetTest() { set() = VectorSet(form); }
  VectorSet& set() { return VectorSetBody::of(entry->body()); }

  // The vectors lie in a space of few dimensions, where a graph finds nearly all neighbours.
  std::string draw() {
    float place[5];
    for (float& each : place) each = static_cast<float>(rng.below(2000)) - 1000;
    std::vector<float> vector;
    for (Rng mix(1); vector.size() < form.dimension;) {
      vector.push_back(0);
      for (const float each : place)
        vector.back() += each * (static_cast<float>(mix.below(21)) - 10);
    }
    return form.store(vector);
  }
  void change(std::size_t times, double removals = 0.3) {
    for (; times > 0; --times) {
      const std::string name = std::to_string(rng.below(600));
      if (!rng.chance(removals)) {
        auto& [vector, attributes] = model[name];
        if (vector.empty() || rng.chance(0.7)) vector = draw();
        attributes.assign(rng.below(3), 'a');
        set().put(name, vector, attributes);
      } else if (model.size() > 1 && model.erase(name) != 0) {
        set().remove(*set().find(name));
      }
      set().work(40);
    }
  }
  static Model contents(const VectorSet& of) {
    Model all;
    of.visit_from("", [&](const vector_sets::Element& each) {
      all[std::string(each.name())] = {std::string(each.vector()), std::string(each.attributes())};
      return true;
    });
    EXPECT_EQ(all.size(), of.size());
    return all;
  }
  double recall(const VectorSet& of) {
    double found = 0;
    for (int query = 0; query < 30; ++query) {
      const std::string vector = draw();
      const float worst = find_similar(of, vector, {.compares_all = true}).back().distance;
      for (const auto& match : find_similar(of, vector, {.extra_width = 30}))
        found += match.distance <= worst ? 1 : 0;
    }
    return found / 300;
  }
  static OwnedEntry loaded(Bytes saved) {
    RdbReader reader(saved);
    const values::EncodingLimits limits;
    const auto made = load_value(reader, RdbType::module_2, "key", {.limits = limits});
    return OwnedEntry(made ? *made : nullptr);
  }

  const vector_sets::Form form{.dimension = 70, .links = 8, .quantisation = GetParam()};
  OwnedEntry entry{store::Entry::make_collection("key", values::Type::vector_set)};
  Model model;
  Rng rng{3};
};

TEST_P(VectorSetTest, copies_and_files_have_the_elements_and_the_graph) {
  change(2000);
  std::string saved;
  append_value(saved, *entry, Compression::lzf);
  const OwnedEntry from_file = loaded(saved);
  const VectorSet copy = set().copy();
  for (const VectorSet* each :
       {&copy, &std::as_const(set()), &std::as_const(VectorSetBody::of(from_file->body()))}) {
    EXPECT_EQ(contents(*each), model);
    EXPECT_LT(each->graph().unlinked(), 5U);
    EXPECT_GT(recall(*each), 0.97);
  }
}

TEST_P(VectorSetTest, a_file_is_whole_although_searches_free_nodes_meanwhile) {
  for (int i = 0; i < 400; ++i) {
    set().put(std::to_string(i), draw(), "");
    set().work(40);
  }
  for (int i = 300; i < 400; ++i) set().remove(*set().find(std::to_string(i)));
  const std::size_t limit = set().outline().node_limit;
  std::string saved;
  ValueProgress progress;
  for (bool is_through = false; !is_through; set().work(40)) {
    progress.work = 2000;
    is_through = append_value(saved, *entry, Compression::off, progress);
  }
  ASSERT_LT(set().outline().node_limit, limit);
  const OwnedEntry from_file = loaded(saved);
  ASSERT_NE(from_file, nullptr);
  EXPECT_EQ(contents(VectorSetBody::of(from_file->body())), contents(set()));
}

TEST_P(VectorSetTest, readers_have_the_elements_of_their_moments) {
  struct Writing {
    store::EntryReader reader;
    Model expected;
    ValueProgress progress = {};
    std::string saved = {};
    bool is_through = false;
  };
  change(1000);
  std::deque<Writing> writings;
  for (int step = 0; !std::ranges::all_of(writings, &Writing::is_through) || step == 0; ++step) {
    if (step % 10 == 0 && step < 30) writings.emplace_back(store::EntryReader(*entry), model);
    if (entry != nullptr) change(20, step < 15 ? 0.3 : 0.8);
    if (step == 30) entry.reset();
    for (Writing& each : writings) {
      each.progress.work = 8000;
      each.is_through = each.is_through || append_value(each.saved, each.reader.entry(),
                                                        Compression::off, each.progress);
    }
  }
  ASSERT_EQ(entry, nullptr);
  for (Writing& each : writings) {
    const OwnedEntry from_file = loaded(each.saved);
    ASSERT_NE(from_file, nullptr);
    EXPECT_EQ(contents(VectorSetBody::of(from_file->body())), each.expected);
    EXPECT_GT(recall(VectorSetBody::of(from_file->body())), 0.97);
    each.reader.end();
  }
}

TEST_P(VectorSetTest, elements_without_links_are_found_saved_and_linked_later) {
  change(300);
  for (int i = 0; i < 300; ++i) set().put("late" + std::to_string(i), draw(), "");
  std::string saved;
  append_value(saved, *entry, Compression::off);
  entry = loaded(saved);
  EXPECT_GT(set().graph().unlinked(), 290U);
  EXPECT_GT(recall(set()), 0.97);
  for (int i = 0; i < 100; ++i) set().work(40);
  EXPECT_EQ(set().graph().unlinked(), 0U);
  EXPECT_GT(recall(set()), 0.97);
}

TEST_P(VectorSetTest, memory_is_moved_and_given_back) {
  change(1500, 0);
  const std::size_t full = set().memory_bytes();
  EagerMover mover;
  for (std::uint64_t cursor = 0; (cursor = entry->defragment(mover, cursor)) != 0;) change(1);
  EXPECT_GT(mover.hits, 400U);
  EXPECT_EQ(contents(set()), model);
  change(6000, 1);
  EXPECT_EQ(contents(set()), model);
  EXPECT_LT(set().memory_bytes(), full / 5);
}

INSTANTIATE_TEST_SUITE_P(All, VectorSetTest,
                         testing::Values(Quantisation::none, Quantisation::int8,
                                         Quantisation::bit));

}  // namespace
}  // namespace banyan::persist
