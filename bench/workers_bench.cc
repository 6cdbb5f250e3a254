// What workers cost each other: pipelined writes of one and of two threads to the same keyspace,
// without sockets, and appends to the replication log alone. Only the reservation of an append is
// serial, so any number of workers can reach at least the rate of appends with two threads.
#include <benchmark/benchmark.h>
#include <fmt/core.h>

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "dispatch/node_for_test.h"
#include "resp/request_writer.h"

namespace banyan::dispatch {
commands::Family waiting_commands_for_test() { return {}; }  // which TestNode asks for
}  // namespace banyan::dispatch

namespace {

using namespace banyan;

constexpr int kPipeline = 32;
constexpr std::uint64_t kKeys = 1'000'000;

std::string set_request(std::uint64_t key) {
  return resp::encode_command({"SET", fmt::format("key:{:012}", key), std::string(64, 'x')});
}

std::vector<std::string> set_batches(std::uint64_t seed) {
  Rng rng(seed);
  std::vector<std::string> all(kKeys / kPipeline);
  for (std::string& batch : all)
    for (int i = 0; i < kPipeline; ++i) batch += set_request(rng.below(kKeys));
  return all;
}

void send(dispatch::TestWorker& worker, const std::string& batch) {
  dispatch::TestClient& client = worker.client(1);
  worker.run_inside([&] {
    (void)worker.dispatcher.run(client.session, client.parser, {}, batch, client.output);
  });
  client.output.consume(client.output.size());
}

std::unique_ptr<dispatch::TestNode> filled_node(bool has_log) {
  auto node = std::make_unique<dispatch::TestNode>(2);
  if (!has_log) node->log.deactivate();
  for (std::uint64_t key = 0; key < kKeys; ++key) send(node->worker(), set_request(key));
  return node;
}

template <bool kHasLog>
void set(benchmark::State& state) {
  static const std::unique_ptr<dispatch::TestNode> node = filled_node(kHasLog);
  const auto number = static_cast<unsigned>(state.thread_index());
  const std::vector<std::string> input = set_batches(number + 1);
  std::size_t next = 0;
  for (auto _ : state) send(node->worker(number), input[next++ % input.size()]);
  state.SetItemsProcessed(state.iterations() * kPipeline);
}

// Appends groups of as many SETs as the argument says.
void append(benchmark::State& state) {
  static const std::unique_ptr<log::Log> log = [] {
    auto made = std::make_unique<log::Log>(1 << 20, 2);
    made->activate(log::Offset(0));
    return made;
  }();
  const auto worker = static_cast<unsigned>(state.thread_index());
  std::string entry;
  for (std::int64_t i = 0; i < state.range(0); ++i) entry += set_request(0);
  for (auto _ : state) log->append({.database = 0}, entry, worker);
  state.SetItemsProcessed(state.iterations() * state.range(0));
}

// Two threads take turns to write one cache line. No append that follows another core's costs less.
void line_transfer(benchmark::State& state) {
  alignas(64) static std::atomic<int> turn = 0;
  const int own = state.thread_index();
  for (auto _ : state) {
    for (int expected = own; !turn.compare_exchange_weak(expected, 1 - own);) expected = own;
  }
  state.SetItemsProcessed(state.iterations());
}

BENCHMARK(set<false>)->Name("set")->ThreadRange(1, 2)->UseRealTime();
BENCHMARK(set<true>)->Name("set_with_log")->ThreadRange(1, 2)->UseRealTime();
BENCHMARK(append)->Arg(1)->Arg(16)->ThreadRange(1, 2)->UseRealTime();
BENCHMARK(line_transfer)->Threads(2)->UseRealTime();

}  // namespace
