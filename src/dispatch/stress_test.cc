// Several workers on threads of their own: what the thread sanitizer is to look at, and what must
// hold whatever the order was.
#include <gtest/gtest.h>

#include <thread>

#include "data/log/stream_for_test.h"
#include "dispatch/node_for_test.h"
#include "resp/request_writer.h"

namespace banyan::dispatch {
namespace {

constexpr unsigned kWorkers = 3;
constexpr int kRounds = 300;

// Runs `work(number)` for each worker on a thread of its own.
template <class Work>
void on_all(const Work& work) {
  std::vector<std::thread> threads;
  for (unsigned number = 0; number < kWorkers; ++number)
    threads.emplace_back([&work, number] { work(number); });
  for (std::thread& thread : threads) thread.join();
}

TEST(EngineStress, no_increment_is_lost_under_watch) {
  TestNode node(kWorkers);
  std::array<int, kWorkers> done{};
  on_all([&](unsigned number) {
    TestWorker& worker = node.worker(number);
    const std::uint64_t client = number + 1;
    for (int i = 0; i < kRounds; ++i) {
      const std::string read = worker.send(client, "WATCH n\r\nGET n");
      const std::size_t begin = read.find("\r\n", 5) + 2;  // behind +OK and the length
      const int value = read.find("$-1") == std::string::npos ? std::stoi(read.substr(begin)) : 0;
      const std::string reply =
          worker.send(client, "MULTI\r\nSET n " + std::to_string(value + 1) +
                                  (i % 10 == 0 ? "\r\nKEYS *" : "") + "\r\nSET mine" +
                                  std::to_string(number) + " 1\r\nEXEC");
      if (reply.find("*-1\r\n") == std::string::npos) ++done[number];
    }
  });
  const std::string sum = std::to_string(done[0] + done[1] + done[2]);
  EXPECT_EQ(node.send(9, "GET n"), "$" + std::to_string(sum.size()) + "\r\n" + sum + "\r\n");
  EXPECT_GT(done[0] + done[1] + done[2], kRounds / 2);
}

TEST(EngineStress, what_is_put_is_taken_once_by_clients_of_all_workers) {
  TestNode node(kWorkers);
  std::array<int, kWorkers> taken{};
  std::atomic<int> put = 0;
  on_all([&](unsigned number) {
    TestWorker& worker = node.worker(number);
    const std::uint64_t taker = number + 1, giver = number + 101;
    // Counts what has been taken, and takes again as often; that may bring more at once.
    const auto count = [&](std::string reply) {
      for (; !reply.empty(); reply = worker.send(taker, "")) {
        for (std::size_t at = 0; (at = reply.find("*2\r\n", at)) != std::string::npos; ++at) {
          ++taken[number];
          worker.client(taker).pending += "BTAKE a b c 0\r\n";
        }
      }
    };
    count(worker.send(taker, "BTAKE a b c 0"));
    for (int i = 0; i < kRounds; ++i) {
      const std::string key(1, static_cast<char>('a' + i % 3));
      // Only what is not there already can be put, else one would be lost.
      if (worker.send(giver, "SET " + key + " v NX") == "+OK\r\n") ++put;
      worker.settle();
      count(worker.take(taker));
    }
  });
  for (unsigned round = 0; round < 3; ++round)  // settling one may give another something to do
    for (unsigned number = 0; number < kWorkers; ++number) node.worker(number).settle();
  int sum = 0;
  for (unsigned number = 0; number < kWorkers; ++number) {
    const std::string reply = node.worker(number).take(number + 1);
    for (std::size_t at = 0; (at = reply.find("*2\r\n", at)) != std::string::npos; ++at) ++sum;
    sum += taken[number];
  }
  const int left = std::stoi(node.send(9, "EXISTS a b c").substr(1));
  EXPECT_EQ(sum + left, put);
  EXPECT_GT(put, kRounds);
}

TEST(EngineStress, messages_have_one_order_for_subscribers_of_all_workers) {
  TestNode node(kWorkers);
  for (unsigned number = 0; number < kWorkers; ++number) {
    (void)node.worker(number).send(number + 1, "SUBSCRIBE a");
    (void)node.worker(number).take(number + 1);
  }
  on_all([&](unsigned number) {
    for (int i = 0; i < kRounds; ++i) {
      (void)node.worker(number).send(
          50 + number, "PUBLISH a " + std::to_string(number) + ":" + std::to_string(i));
      if (i % 7 == 0) {  // others come and go meanwhile
        (void)node.worker(number).send(80 + number, "SUBSCRIBE a b");
        node.worker(number).disconnect(80 + number);
      }
    }
  });
  std::vector<std::string> heard;
  for (unsigned number = 0; number < kWorkers; ++number) {
    node.worker(number).settle();
    heard.push_back(node.worker(number).take(number + 1));
  }
  EXPECT_EQ(heard[0], heard[1]);
  EXPECT_EQ(heard[0], heard[2]);
  EXPECT_NE(heard[0].find("0:299"), std::string::npos);
}

// The values of `key` in what a client received: "$1\r\n7\r\n" and its like.
std::vector<std::string> bulks(const std::string& text) {
  std::vector<std::string> all;
  for (std::size_t at = 0; (at = text.find('$', at)) != std::string::npos; ++at) {
    const std::size_t begin = text.find("\r\n", at) + 2;
    if (text[at + 1] != '-') all.push_back(text.substr(begin, text.find("\r\n", begin) - begin));
  }
  return all;
}

TEST(EngineStress, the_messages_of_a_transaction_are_one_block_here_and_in_the_log) {
  TestNode node(kWorkers);
  const auto reader = log::Reader::open(node.log, log::Offset(0));
  (void)node.worker(0).send(1, "SUBSCRIBE a");
  (void)node.worker(0).take(1);
  on_all([&](unsigned number) {
    for (int i = 0; i < kRounds; ++i) {
      const std::string text = std::to_string(number) + ":" + std::to_string(i);
      (void)node.worker(number).send(50 + number, "MULTI\r\nPUBLISH a " + text + "\r\nSET k" +
                                                      std::to_string(number) + " v\r\nPUBLISH a " +
                                                      text + "\r\nEXEC");
    }
  });
  node.worker(0).settle();
  std::vector<std::string> heard, logged;
  for (const std::string& word : bulks(node.worker(0).take(1)))
    if (word.find(':') != std::string::npos) heard.push_back(word);
  for (const std::string& word : bulks(log::take(*reader)))
    if (word.find(':') != std::string::npos) logged.push_back(word);
  ASSERT_EQ(heard.size(), 2U * kWorkers * kRounds);
  EXPECT_EQ(heard, logged);
  for (std::size_t i = 0; i < heard.size(); i += 2) EXPECT_EQ(heard[i], heard[i + 1]) << i;
}

// Each worker counts up a key of its own, and reads the keys of all workers in the same pipeline.
// Every value that it reads must be the one that the log shows for that key at that place.
TEST(EngineStress, pipelined_reads_and_writes_have_the_order_of_the_log) {
  TestNode node(kWorkers);
  const auto key = [](unsigned number) { return "key" + std::to_string(number); };
  for (unsigned number = 0; number < kWorkers; ++number) node.send(9, "SET " + key(number) + " 0");
  const auto reader = log::Reader::open(node.log, node.log.next());
  std::array<std::vector<std::string>, kWorkers> read;
  on_all([&](unsigned number) {
    for (int i = 0; i < 4 * kRounds; i += 2) {
      std::string pipeline;
      for (const int value : {i + 1, i + 2}) {
        pipeline += resp::encode_command({"SET", key(number), std::to_string(value)});
        for (unsigned other = 0; other < kWorkers; ++other)
          pipeline += "GET " + key(other) + "\r\n";
      }
      for (const std::string& value : bulks(node.worker(number).send(number + 1, pipeline)))
        read[number].push_back(value);
    }
  });
  // A read comes after its worker's SET, and before that worker's next one.
  const std::vector<std::string> logged = bulks(log::take(*reader));
  ASSERT_EQ(logged.size(), 3U * kWorkers * 4 * kRounds);
  std::array<int, kWorkers> now{};
  for (std::size_t i = 0; i < logged.size(); i += 3) {
    const auto writer = static_cast<unsigned>(logged[i + 1].back() - '0');
    const auto seen = [&](int round, unsigned of) {
      return std::stoi(read[writer].at(static_cast<std::size_t>(round) * kWorkers + of));
    };
    for (unsigned other = 0; other < kWorkers; ++other) {
      ASSERT_GE(seen(now[writer], other), now[other]);
      if (now[writer] > 0) {
        ASSERT_LE(seen(now[writer] - 1, other), now[other]);
      }
    }
    ASSERT_EQ(std::stoi(logged[i + 2]), ++now[writer]);
  }
}

TEST(WriteGroups, keep_the_order_of_all_kinds_of_effects_and_release_their_locks) {
  const auto set = [](const std::string& key, const std::string& value) {
    return resp::encode_command({"SET", key, value});
  };
  const std::string pipeline = set("a", "1") + resp::encode_command({"SET", "b", "2", "EX", "10"}) +
                               "SET c inline\r\n" + set("d", std::string(5000, 'x')) +
                               set("a", "2") + "INCR c\r\n" + set("awaited", "v") + set("e", "1") +
                               "SELECT 1\r\n" + set("a", "3") + set("b", "4") + "GET a";
  const auto run = [&](unsigned workers) {
    TestNode node(workers);
    const auto reader = log::Reader::open(node.log, log::Offset(0));
    EXPECT_EQ(node.send(2, "BMOVE awaited moved 0"), "");
    std::string replies = node.send(1, pipeline);
    EXPECT_EQ(node.worker().client(1).session.last_write_offset, node.log.next().bytes());
    EXPECT_EQ(node.worker().dispatcher.stats().last_write, node.log.next().bytes());
    replies += node.worker().take(2) + node.worker(workers - 1).send(3, "MGET a b c d e moved");
    return std::tuple(replies, log::take(*reader), +node.worker().dispatcher.stats().dirty);
  };
  EXPECT_EQ(run(2), run(1));
}

// At each append to the log, notes which of the keys are locked.
class LocksAtAppends final : public YieldScheduler {
 public:
  LocksAtAppends(store::Keyspace& keyspace, std::string keys)
      : keyspace_(keyspace), keys_(std::move(keys)) {
    yield_scheduler = this;
  }
  ~LocksAtAppends() { yield_scheduler = nullptr; }
  void pass() override {}
  void wait(const char* what, bool (*)(const void*), const void*) override {
    if (Bytes(what) != "a mutex") return;
    std::string& locked = appends.emplace_back();
    for (const char& key : keys_) {
      const unsigned partition = store::partition_of(keyspace_.key(Bytes(&key, 1)).table);
      keyspace_.try_lock(partition) ? keyspace_.unlock(store::LockSet(partition))
                                    : locked.push_back(key);
    }
  }
  std::vector<std::string> appends;

 private:
  store::Keyspace& keyspace_;
  const std::string keys_;
};

TEST(WriteGroups, hold_the_locks_of_writes_and_reads_until_their_one_append) {
  if (!kYields) GTEST_SKIP() << "needs yield points";
  TestNode node(2);
  LocksAtAppends locks(node.keyspace, "abc");
  (void)node.send(1, resp::encode_command({"SET", "a", "1"}) + "GET b\r\n" +
                         resp::encode_command({"SET", "c", "1"}));
  EXPECT_EQ(locks.appends, std::vector<std::string>{"abc"});
}

TEST(EngineStress, no_client_sees_what_a_waiting_client_is_about_to_take) {
  TestNode node(kWorkers);
  std::atomic<bool> done = false;
  on_all([&](unsigned number) {
    TestWorker& worker = node.worker(number);
    if (number == 0) {  // moves on what it gets, so that others are served by that
      for (int i = 0; i < kRounds; ++i) {
        (void)worker.send(1, "BTAKE b 0");
        (void)worker.send(2, "BMOVE a b 0");
        (void)worker.send(3, "SET a v");
        while (worker.take(1).empty()) worker.settle();
      }
      done = true;
    }
    while (!done) EXPECT_EQ(worker.send(50 + number, "EXISTS a b"), ":0\r\n");
  });
}

TEST(EngineStress, a_key_that_is_renamed_to_and_fro_is_always_one) {
  TestNode node(kWorkers);
  (void)node.send(1, "SET a v");
  std::atomic<bool> done = false;
  on_all([&](unsigned number) {
    TestWorker& worker = node.worker(number);
    if (number == 0) {
      for (int i = 0; i < 10 * kRounds; ++i) (void)worker.send(1, "RENAME a b\r\nRENAME b a");
      done = true;
    }
    while (!done) {
      EXPECT_EQ(bulks(worker.send(2, "KEYS *")).size(), 1U);
      EXPECT_EQ(bulks(worker.send(2, "RANDOMKEY")).size(), 1U);
    }
  });
}

TEST(EngineStress, clients_that_give_up_are_not_served_as_well) {
  TestNode node(kWorkers);
  on_all([&](unsigned number) {
    TestWorker& worker = node.worker(number);
    for (int i = 0; i < kRounds; ++i) {
      const std::uint64_t client = static_cast<std::uint64_t>(i) * 8 + number + 1;
      (void)worker.send(client, "BTAKE a b 0.001");
      (void)worker.send(number + 5000, i % 2 == 0 ? "SET a 1" : "SET b 1");
      worker.loop.advance(2ms);
      worker.settle();
      const std::string reply = worker.take(client);
      EXPECT_TRUE(reply.empty() || reply == "*-1\r\n" || reply.starts_with("*2\r\n")) << reply;
      EXPECT_LE(reply.size(), 20U) << "two replies: " << reply;
      worker.disconnect(client);
    }
  });
  for (unsigned number = 0; number < kWorkers; ++number) node.worker(number).settle();
  EXPECT_FALSE(node.interest.count().any());
}

}  // namespace
}  // namespace banyan::dispatch
