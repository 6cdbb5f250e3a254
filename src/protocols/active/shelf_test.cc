// The volumes of the journal, and what is stored in them.
#include <gtest/gtest.h>

#include "protocols/active/site_for_test.h"

namespace banyan::active {
namespace {

void move_all(Shelf& shelf, bool succeeds) {
  Volumes volumes;
  while (std::shared_ptr<Volume> volume = shelf.begin_move()) volumes.push_back(std::move(volume));
  for (const std::shared_ptr<Volume>& volume : volumes) shelf.end_move(*volume, succeeds);
}

TEST(Shelf, counts_each_volume_once_wherever_it_is) {
  Shelf shelf;
  shelf.use_pages(make_test_pages);
  shelf.set_limit(400'000);
  Volumes held;
  {
    Appender appender(shelf);
    for (int i = 0; i < 1000; ++i) {
      (void)appender.allocate(1000);
      held.push_back(appender.volume());
    }
  }
  EXPECT_LE(shelf.heap_bytes(), 100'000U);
  const std::size_t pages = shelf.page_bytes();
  EXPECT_GE(pages, 900'000U);
  EXPECT_EQ(shelf.excess(0), shelf.heap_bytes() + pages - 300'000);
  move_all(shelf, false);
  EXPECT_EQ(std::pair(shelf.page_bytes(), shelf.disk_bytes()), std::pair(pages, std::size_t{0}));
  move_all(shelf, true);
  EXPECT_EQ(std::pair(shelf.page_bytes(), shelf.disk_bytes()), std::pair(std::size_t{0}, pages));
  EXPECT_EQ(shelf.excess(1'000'000), 0U) << "nothing is left that could be moved";
  held.clear();
  shelf.sweep();
  EXPECT_EQ(shelf.heap_bytes() + shelf.page_bytes() + shelf.disk_bytes(), 0U);
  EXPECT_FALSE(shelf.take_garbage().empty());
}

TEST(Shelf, names_the_volumes_ahead_of_a_reader_once) {
  Shelf shelf;
  shelf.use_pages(make_test_pages);
  shelf.set_limit(0);
  Volumes held;
  for (int i = 0; i < 12; ++i) {
    Appender appender(shelf);
    (void)appender.allocate(std::size_t{8} << 20);
    held.push_back(appender.volume());
  }
  move_all(shelf, true);
  held[0]->note_read();
  EXPECT_EQ(shelf.take_upcoming(), Volumes()) << "a single read is no walk";
  held[1]->is_walked = true;
  EXPECT_EQ(shelf.take_upcoming(), Volumes(held.begin() + 1, held.begin() + 9));
  held[2]->is_walked = true;
  EXPECT_EQ(shelf.take_upcoming(), Volumes{held[9]});
}

TEST(ChecksumsDeathTest, check_only_the_blocks_that_are_read_and_each_once_in_a_round) {
  constexpr std::size_t kBlock = Checksums::kBlockBytes;
  const auto shared = std::make_shared<Checksums::Shared>();
  std::string text(3 * kBlock + 10, '\0');
  const Bytes all = text;
  Checksums checksums(shared);
  checksums.compute(all);
  checksums.enable();
  checksums.check(all.substr(0, 1));
  text[0] = text[2 * kBlock] = text.back() = 1;
  checksums.compute(all);
  checksums.check(all.substr(0, 2 * kBlock));
  checksums.check("other memory");
  EXPECT_DEATH(checksums.check(all.substr(2 * kBlock - 1, 2)), "is_journal_intact");
  EXPECT_DEATH(checksums.check(all.substr(3 * kBlock, 1)), "is_journal_intact");
  ++shared->round;
  EXPECT_DEATH(checksums.check(all.substr(100, 1)), "is_journal_intact");
}

// The second site has a journal on disk, with a write of several blocks in the middle.
class DamagedJournalDeathTest : public testing::Test {
 protected:
  DamagedJournalDeathTest() {
    for (int i = 0; i < 3000; ++i) {
      if (i == 1000) number = journal.end();
      (void)site.call(
          {"SET", "k" + std::to_string(i), i == 1000 ? std::string(20'000, 'x') : "value"});
    }
  }
  void damage(const void* byte) {
    *const_cast<char*>(static_cast<const char*>(byte)) ^= 1;
    journal.shelf().begin_round_of_checks();
  }

  static constexpr const char* kDamage = "is_journal_intact";
  TestSites sites{2, true};
  TestSite& site = sites[1];
  const Journal& journal = site.site().journal();
  Journal::Number number = 0;
};

TEST_F(DamagedJournalDeathTest, a_value_is_not_sent_saved_merged_or_traced) {
  (void)site.site().index_some(SIZE_MAX);
  const Bytes value = journal.at(number).bytes.substr(10'000, 100);
  damage(value.data());
  EXPECT_FALSE(journal.at(number).cover()) << "the value is not read for this";
  EXPECT_DEATH(sites[0].take(site), kDamage);
  EXPECT_DEATH(site.site().save(), kDamage);
  EXPECT_DEATH(site.maintain(0), kDamage);
  EXPECT_DEATH(journal.shelf().check(value), kDamage);
  EXPECT_DEATH(Journal({}, std::make_shared<Shelf>()).append(journal.at(number)), kDamage);
  (void)sites[0].call({"SET", "k1000", "concurrent"});
  EXPECT_DEATH(site.take(sites[0]), kDamage);
}

TEST_F(DamagedJournalDeathTest, a_broken_command_does_not_pass_for_the_end_of_its_section) {
  const Section section = journal.at(number);
  damage(section.bytes.data());
  EXPECT_DEATH(Writes(section).next(), kDamage);
  EXPECT_DEATH(section.cover(), kDamage);
}

TEST_F(DamagedJournalDeathTest, a_header_is_not_used) {
  damage(&journal.sections().header(number).time);
  EXPECT_DEATH(journal.at(number), kDamage);
}

TEST_F(DamagedJournalDeathTest, the_index_is_not_used) {
  Shelf& shelf = journal.shelf();
  (void)site.site().index_some(SIZE_MAX);
  const std::shared_ptr<Volume> index = shelf.begin_move();
  ASSERT_NE(index, nullptr);
  index->compute_checksums();
  index->checksums.enable();
  shelf.end_move(*index, true);
  const Journal::Ref ref = journal.last_of(0, "k0");
  EXPECT_EQ(journal.write_at(ref, 0).words[1], "k0");
  damage(index->data());
  EXPECT_DEATH(journal.number_of(ref), kDamage);
}

TEST(ShelvedQueue, behaves_like_a_deque) {
  Shelf shelf;
  Appender appender(shelf);
  ShelvedQueue<std::uint64_t, 4> queue(7);
  Rng rng(1);
  for (int step = 0; step < 5000; ++step) {
    if (!queue.empty() && rng.chance(step % 200 < 100 ? 0.3 : 0.7)) {
      queue.pop_front();
    } else {
      queue.push_back(2 * queue.end(), appender);
      if (rng.chance(0.1)) queue.pop_back();
    }
    shelf.sweep();
    for (auto number = queue.first(); number < queue.end(); ++number)
      ASSERT_EQ(queue[number], 2 * number);
    const std::uint64_t wanted = rng.below(queue.end() + 3);
    ASSERT_EQ(queue.partition_point([&](std::uint64_t item) { return item < 2 * wanted; }),
              std::clamp(wanted, queue.first(), queue.end()));
  }
}

// The second test site counts each full volume as on disk.
TEST(Journal, merges_sums_and_sets_without_a_history_when_their_writes_are_on_disk) {
  TestSites sites(2);
  for (int round = 0; round < 12; ++round)
    for (std::size_t site = 0; site < 2; ++site) {
      sites.advance(1);
      for (int key = 1000; key < 1300; ++key) {
        (void)sites[site].call({"INCR", "n" + std::to_string(key)});
        (void)sites[site].call({"SET", "s" + std::to_string(key), std::to_string(site)});
      }
      (void)sites[site].site().index_some(SIZE_MAX);
    }
  EXPECT_GT(sites[1].site().journal().sections().section_bytes_on_disk(), 500'000U);
  sites.exchange();
  for (TestSite& site : sites) {
    EXPECT_EQ(site.site().heap_bytes(), site.site().journal().heap_bytes());
    for (const auto& [key, value] : site.content()) ASSERT_EQ(value, key[0] == 'n' ? "24" : "1");
  }
}

TEST(SavedSite, can_be_loaded_piece_by_piece_but_not_without_its_end) {
  TestSites sites(2);
  for (int i = 0; i < 200; ++i) (void)sites[0].call({"SET", "k", std::string(1000, 'x')});
  const std::shared_ptr<SavedSite> saved = sites[0].site().begin_saving();
  Site whole("a", {}), cut("a", {});
  std::size_t pieces = 0;
  for (bool has_more = true; has_more; ++pieces) {
    std::string piece;
    has_more = saved->append_piece(piece);
    ASSERT_TRUE(whole.load_part(piece) && (!has_more || cut.load_part(piece)));
  }
  EXPECT_GT(pieces, 5U);
  EXPECT_FALSE(cut.end_loading());
  ASSERT_TRUE(whole.end_loading());
  EXPECT_TRUE(whole.save() == sites[0].site().save());
}

}  // namespace
}  // namespace banyan::active
